namespace Gossip.Messaging.Topics;

/// <summary>
/// The latest publishers whose links have ended. One that comes back says what was missed. One that does not may have gone on publishing behind a
/// partition, so subscribers are warned after a while, and again when that may be over: soon after the next link with any member.
/// One that has crashed causes a single warning. Guarded by <see cref="TopicExchange"/>.
/// </summary>
internal sealed class LostPublishers(TimeProvider time)
{
    /// <summary>More are kept only while they could send messages again that this node already has.</summary>
    private const int Maximum = 256;

    /// <summary>After this time, a publisher can no longer send again what was missed (<see cref="MessageLog"/>).</summary>
    private static readonly TimeSpan FirstWarning = TimeSpan.FromSeconds(30);

    /// <summary>How long the others have to come back, after the first one has.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long a link may have been dead before that was noticed.</summary>
    private static readonly TimeSpan Unnoticed = TimeSpan.FromSeconds(30);

    /// <summary>How long a publisher is kept after its end. Others stay: one whose machine was suspended still has its old messages.</summary>
    private static readonly TimeSpan LongestMemory = TimeSpan.FromHours(1);

    private readonly List<Entry> _lost = [];

    /// <summary>A publisher whose warning is due.</summary>
    private Member? _due;

    private enum Stage
    {
        /// <summary>The first warning is to come.</summary>
        Missing,

        /// <summary>The first warning is past, and this node has had no new link since.</summary>
        Warned,

        /// <summary>The last warning is to come.</summary>
        Awaited,

        /// <summary>The last warning is past.</summary>
        GivenUp,

        /// <summary>It publishes no more, and needs no further warning.</summary>
        Ended,
    }

    public IEnumerable<Publisher> All => _lost.Select(entry => entry.Publisher);

    /// <summary>Records the end of a link.</summary>
    public void Add(Publisher publisher, bool hasClosed)
    {
        Add(publisher, hasClosed ? Stage.Ended : Stage.Missing);
        if (publisher.HasCaughtUp || publisher.BehindSince is not { } since)
        {
            publisher.BehindSince = time.GetTimestamp();
        }
        else if (!hasClosed && time.GetElapsedTime(since) >= FirstWarning)
        {
            // Links that bring nothing must not put off the warning for ever.
            (_due, publisher.BehindSince) = (publisher.Member, time.GetTimestamp());
        }
    }

    /// <summary>Records that the process of a member has ended. It may not have sent everything, but publishes no more, so one warning is enough.</summary>
    public void Crashed(string name) => End(entry => entry.Publisher.Member.Name == name);

    /// <summary>Records a new link.</summary>
    /// <returns>The publisher at its other end, and those that were lost while it was away. It may never have heard of them.</returns>
    public (Publisher Publisher, Publisher[] LostMeanwhile) Linked(ulong instance, Member member)
    {
        _lost.FindAll(entry => entry.Stage == Stage.Warned).ForEach(Await);
        if (Find(instance, member) is not { } returned)
        {
            // The process that had this address has ended, even if its crash was not confirmed.
            End(entry => entry.Publisher.Member.EndPoint.Equals(member.EndPoint));
            return (new Publisher(instance, member), []);
        }

        _lost.Remove(returned);
        return (returned.Publisher, [.. from entry in _lost where time.GetElapsedTime(entry.Lost, returned.Lost) < Unnoticed select entry.Publisher]);
    }

    /// <summary>Records a publisher that another member has lost, and whose messages this one may have missed.</summary>
    public void Heard(ulong instance, Member member)
    {
        // This never replaces the first warning: the publisher may still be publishing.
        if ((Find(instance, member) ?? Add(new Publisher(instance, member), Stage.Warned)) is { Stage: Stage.Warned or Stage.GivenUp } entry)
        {
            Await(entry);
        }
    }

    /// <summary>Returns one of the publishers whose warning is due. Called once in each beat.</summary>
    public Member? TakeDue()
    {
        _lost.RemoveAll(entry => entry.Stage == Stage.Ended && time.GetElapsedTime(entry.Lost) > LongestMemory);
        foreach (Entry entry in _lost)
        {
            (entry.Stage, _due) = entry.Stage switch
            {
                Stage.Missing when time.GetElapsedTime(entry.Lost) >= FirstWarning => (Stage.Warned, entry.Publisher.Member),
                Stage.Awaited when time.GetElapsedTime(entry.AwaitedSince) >= Patience => (Stage.GivenUp, entry.Publisher.Member),
                _ => (entry.Stage, _due),
            };
        }

        (Member? due, _due) = (_due, null);
        return due;
    }

    private Entry Add(Publisher publisher, Stage stage)
    {
        while (_lost.Count >= Maximum
            && _lost.Find(entry => entry.Publisher.LastReceived == 0 || time.GetElapsedTime(entry.Lost) > FirstWarning) is { } oldest)
        {
            _due ??= oldest.Stage is Stage.GivenUp or Stage.Ended ? null : oldest.Publisher.Member;
            _lost.Remove(oldest);
        }

        _lost.Add(new Entry(publisher, time.GetTimestamp()) { Stage = stage });
        return _lost[^1];
    }

    private void End(Predicate<Entry> isMeant)
    {
        if (_lost.FindLast(isMeant) is { Stage: not Stage.Ended } last)
        {
            (last.Stage, _due) = (Stage.Ended, last.Publisher.Member);
        }
    }

    private Entry? Find(ulong instance, Member member) => _lost.Find(entry => entry.Publisher.Is(instance, member));

    private void Await(Entry entry) => (entry.Stage, entry.AwaitedSince) = (Stage.Awaited, time.GetTimestamp());

    private sealed record Entry(Publisher Publisher, long Lost)
    {
        public Stage Stage { get; set; }

        public long AwaitedSince { get; set; }
    }
}
