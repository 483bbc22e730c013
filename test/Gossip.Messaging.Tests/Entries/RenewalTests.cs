using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Tests.Entries;

public sealed class RenewalTests
{
    private static readonly Stamp Write = new(DateTime.UnixEpoch.Ticks, 1);

    [Test]
    public void A_read_outdoes_a_later_refresh_and_the_final_renewal_outdoes_both()
    {
        Renewal refresh = Renewal.Unread(Write, Write.Time + 9);
        Renewal read = Renewal.At(Write.Time + 3);

        Assert.That((refresh.Outdoes(Renewal.None), read.Outdoes(refresh), Renewal.Final.Outdoes(read)), Is.EqualTo((true, true, true)));
    }

    [Test]
    public void Each_kind_of_renewal_tells_its_time_and_whether_the_entry_was_read()
    {
        Renewal[] renewals = [Renewal.None, Renewal.Unread(Write, Write.Time + 9), Renewal.At(Write.Time + 3)];
        (long, bool)[] expected = [(0, false), (9, false), (3, true)];

        Assert.That(renewals.Select(renewal => (renewal.TimeAfter(Write) - Write.Time, renewal.ShowsRead(Write))), Is.EqualTo(expected));
    }

    [Test]
    public void An_entry_that_expires_takes_at_most_the_128_bytes_that_it_counts()
    {
        Create();
        long before = GC.GetAllocatedBytesForCurrentThread();
        ExpiringEntry entry = Create();
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        GC.KeepAlive(entry);

        Assert.That(allocated, Is.InRange(1, 128));

        static ExpiringEntry Create() => new("key", Write, value: null, Lifetime.Endless);
    }
}
