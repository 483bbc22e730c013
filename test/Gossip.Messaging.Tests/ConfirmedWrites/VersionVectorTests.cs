using System.Net;
using Gossip.Messaging.ConfirmedWrites;
using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Messaging.Majority;
using Gossip.Messaging.Maps;
using Gossip.Wire;
using static Gossip.Messaging.Maps.AbsenceReason;

namespace Gossip.Messaging.Tests.ConfirmedWrites;

/// <summary>Why a copy lacks a version. Times are in seconds, and the copy has forgotten the removals up to 1000.</summary>
internal sealed class VersionVectorTests
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const int Horizon = 1000;
    private const ulong Writer = 1;
    private const ulong OtherWriter = 2;

    /// <summary>The first of the writers with which <see cref="Fill"/> fills a copy.</summary>
    private const ulong Oldest = 100;

    private readonly VersionVector _copy = new();

    public VersionVectorTests() => _copy.NoteForgottenTombstone(Horizon * Second);

    [TestCase(Writer, 10, Ended)]
    [TestCase(Writer, 11, Missed)]
    [TestCase(OtherWriter, 10, Missed)]
    public void A_version_has_ended_if_the_copy_has_had_its_writer_up_to_then(ulong writer, int written, AbsenceReason expected)
    {
        _copy.NoteCompleteUpTo(Writer, 10 * Second);
        _copy.NoteCompleteUpTo(Writer, 5 * Second);

        Assert.That(Explain(_copy, writer, written), Is.EqualTo(expected));
    }

    [TestCase(Horizon, 0, Ended)]
    [TestCase(Horizon + 1, 0, Missed)]
    [TestCase(10, Horizon + 15, Ended)]
    [TestCase(10, Horizon + 16, Missed)]
    public void A_version_that_has_lived_after_the_forgotten_removals_was_missed(int written, int renewed, AbsenceReason expected)
    {
        _copy.NoteCompleteUpTo(Writer, 2 * Horizon * Second);
        var life = new Lifetime(Lifetime.Never, Lifetime.Never, Sliding: Second, Renewal.At(renewed * Second));

        Assert.That(_copy.Explain(new ExpiringEntry("key", new Stamp(written * Second, Writer), [1], life)), Is.EqualTo(expected));
    }

    [Test]
    public void A_removal_is_always_taken()
    {
        _copy.NoteCompleteUpTo(Writer, 10 * Second);

        Assert.That(_copy.Explain(new MapEntry("key", new Stamp(10 * Second, Writer), value: null)), Is.EqualTo(Missed));
    }

    [TestCase(Writer, true, Missed)]
    [TestCase(Writer, false, Ended)]
    [TestCase(OtherWriter, true, Ended)]
    public void Serving_completes_the_writes_seen_unless_their_writer_is_still_awaited(ulong voter, bool isAwaited, AbsenceReason expected)
    {
        _copy.NoteWrite(new Stamp(10 * Second, Writer));
        Assert.That(Explain(_copy, Writer, 10), Is.EqualTo(Missed));

        _copy.NoteCurrent(VerdictWith(voter, isAwaited), now: 100 * Second);

        Assert.That(Explain(_copy, Writer, 10), Is.EqualTo(expected));
    }

    [Test]
    public void An_earlier_write_that_is_seen_takes_nothing_back()
    {
        _copy.NoteCompleteUpTo(Writer, 10 * Second);
        _copy.NoteWrite(new Stamp(5 * Second, Writer));

        _copy.NoteCurrent(new QuorumVerdict(), now: 100 * Second);

        Assert.That(Explain(_copy, Writer, 10), Is.EqualTo(Ended));
    }

    [TestCase(12, 12, InDoubt)]
    [TestCase(12, 13, Missed)]
    [TestCase(19, 15, InDoubt)]
    [TestCase(19, 16, Missed)]
    [TestCase(20, 11, Missed)]
    public void The_last_five_seconds_of_a_writer_that_has_just_fallen_silent_are_in_doubt(int now, int written, AbsenceReason expected)
    {
        _copy.NoteCompleteUpTo(Writer, 10 * Second);

        _copy.NoteCurrent(VerdictWith(Writer, isAwaited: false), now * Second);

        Assert.That(Explain(_copy, Writer, written), Is.EqualTo(expected));
    }

    [TestCase(true, false)]
    [TestCase(false, true)]
    public void A_writer_that_is_awaited_or_needs_no_majority_leaves_nothing_in_doubt(bool isAwaited, bool servesWhenCutOff)
    {
        _copy.NoteCompleteUpTo(Writer, 10 * Second);

        _copy.NoteCurrent(VerdictWith(Writer, isAwaited) with { ServesWhenCutOff = servesWhenCutOff }, now: 12 * Second);

        Assert.That(Explain(_copy, Writer, 11), Is.EqualTo(Missed));
    }

    [Test]
    public void A_silent_member_that_has_never_written_leaves_nothing_in_doubt()
    {
        _copy.NoteCurrent(VerdictWith(OtherWriter, isAwaited: false), now: 2 * Second);

        Assert.That(Explain(_copy, OtherWriter, 1), Is.EqualTo(Missed));
    }

    [TestCase(10, InDoubt)]
    [TestCase(11, Missed)]
    public void What_a_loaded_snapshot_had_forgotten_is_in_doubt_once_the_copy_serves(int written, AbsenceReason expected)
    {
        _copy.NoteLoadedSnapshot(forgotten: 10 * Second);
        Assert.That(Explain(_copy, OtherWriter, written), Is.EqualTo(Missed));

        _copy.NoteCurrent(new QuorumVerdict(), now: 100 * Second);

        Assert.That(Explain(_copy, OtherWriter, written), Is.EqualTo(expected));
    }

    [Test]
    public void A_copy_that_gets_all_entries_of_another_judges_as_that_does([Values] bool isSent)
    {
        _copy.NoteLoadedSnapshot(forgotten: 3 * Second);
        _copy.NoteCompleteUpTo(Writer, 10 * Second);
        _copy.NoteCurrent(VerdictWith(Writer, isAwaited: false), now: 12 * Second);
        _copy.NoteWrite(new Stamp(20 * Second, Writer));
        var other = new VersionVector();

        other.Merge(isSent ? Read(Write(_copy)) : _copy);

        Assert.That((Explain(other, OtherWriter, 3), Explain(other, OtherWriter, 4)), Is.EqualTo((InDoubt, Missed)));
        Assert.That((Explain(other, Writer, 10), Explain(other, Writer, 11)), Is.EqualTo((Ended, InDoubt)));
        Assert.That((Explain(other, Writer, 12), Explain(other, Writer, 13)), Is.EqualTo((InDoubt, Missed)));

        other.NoteCurrent(new QuorumVerdict(), now: 100 * Second);
        Assert.That((Explain(other, Writer, 20), Explain(other, Writer, 21)), Is.EqualTo((Ended, Missed)));
    }

    [Test]
    public void A_copy_that_is_discarded_is_like_a_new_one()
    {
        _copy.NoteLoadedSnapshot(forgotten: 3 * Second);
        _copy.NoteCompleteUpTo(Writer, 10 * Second);
        _copy.NoteCurrent(new QuorumVerdict(), now: 100 * Second);

        _copy.Clear();
        _copy.NoteCurrent(new QuorumVerdict(), now: 100 * Second);

        Assert.That(Write(_copy), Is.EqualTo(Write(new VersionVector())));
    }

    [Test]
    public void One_writer_too_many_puts_the_time_of_the_oldest_in_doubt_for_all()
    {
        Fill(_copy);
        Assert.That((Explain(_copy, Oldest, 100), Explain(_copy, OtherWriter, 100)), Is.EqualTo((Ended, Missed)));

        _copy.NoteCompleteUpTo(Writer, 900 * Second);

        Assert.That((Explain(_copy, Oldest, 100), Explain(_copy, OtherWriter, 100)), Is.EqualTo((InDoubt, InDoubt)));
        Assert.That((Explain(_copy, Oldest + 1, 101), Explain(_copy, OtherWriter, 101)), Is.EqualTo((Ended, Missed)));
    }

    [TestCase(false, 50, Ended)]
    [TestCase(true, 50, InDoubt)]
    [TestCase(true, 51, Ended)]
    public void A_full_copy_takes_no_writer_of_another_whose_time_is_in_doubt_anyway(bool isFull, int had, AbsenceReason expected)
    {
        _copy.NoteLoadedSnapshot(forgotten: 50 * Second);
        _copy.NoteCurrent(new QuorumVerdict(), now: 100 * Second);
        if (isFull)
        {
            Fill(_copy);
        }

        var other = new VersionVector();
        other.NoteCompleteUpTo(Writer, had * Second);

        _copy.Merge(other);

        Assert.That(Explain(_copy, Writer, had), Is.EqualTo(expected));
    }

    [Test]
    public void A_message_may_name_as_many_writers_as_a_copy_keeps()
    {
        Fill(_copy);

        Assert.That(Explain(Read(Write(_copy)), Oldest, 100), Is.EqualTo(Ended));
    }

    [Test]
    public void A_message_that_names_more_writers_is_refused()
    {
        var message = new MapWriter();
        message.Write(new byte[2 * sizeof(long)]);
        message.Write(VersionVector.MaxWriters + 1);
        message.Write(new byte[(VersionVector.MaxWriters + 1) * 4 * sizeof(long)]);

        Assert.That(() => Read(message.Written.ToArray()), Throws.TypeOf<WireException>().With.Message.Contains("too many writers"));
    }

    private static AbsenceReason Explain(VersionVector copy, ulong writer, int written) =>
        copy.Explain(new MapEntry("key", new Stamp(written * Second, writer), [1]));

    /// <summary>Covers as many writers as a copy keeps, each up to the second that equals its id.</summary>
    private static void Fill(VersionVector copy)
    {
        for (ulong writer = Oldest; writer < Oldest + VersionVector.MaxWriters; writer++)
        {
            copy.NoteCompleteUpTo(writer, (long)writer * Second);
        }
    }

    private static QuorumVerdict VerdictWith(ulong instance, bool isAwaited)
    {
        var peer = new Peer(instance, new Member("b", new IPEndPoint(IPAddress.Loopback, 1)));
        return new QuorumVerdict { Voters = [new VoterView(peer, Generation: 0, AwaitedIndexes: []) { IsAwaited = isAwaited }] };
    }

    private static byte[] Write(VersionVector copy)
    {
        var writer = new MapWriter();
        copy.Write(writer);
        return writer.Written.ToArray();
    }

    private static VersionVector Read(byte[] message)
    {
        var reader = new MapReader(message);
        return VersionVector.Read(ref reader);
    }
}
