using Gossip.Messaging.Entries;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Messaging.Tests.Entries;

public sealed class MapClockTests
{
    private static readonly long Second = TimeSpan.TicksPerSecond;
    private readonly MapClock _clock = new(new FakeTimeProvider(), uptime: new FakeTimeProvider());

    [Test]
    public void A_write_is_later_than_the_version_that_it_replaces()
    {
        Assert.That(Stamp.After(replaced: 100, now: 50, writer: 1), Is.EqualTo(new Stamp(101, 1)));
        Assert.That(Stamp.After(replaced: 100, now: 200, writer: 1), Is.EqualTo(new Stamp(200, 1)));
        Assert.That(new Stamp(5, 2), Is.GreaterThan(new Stamp(5, 1)).And.LessThan(new Stamp(6, 1)));
    }

    [Test]
    public void Small_clock_differences_are_ignored()
    {
        _clock.Heard(1, _clock.Own + (20 * Second));
        _clock.Heard(2, _clock.Own + (25 * Second));
        Assert.That(_clock.Now, Is.EqualTo(_clock.Own));
    }

    [Test]
    public void A_clock_that_is_wrong_follows_most_others()
    {
        _clock.Heard(1, _clock.Own - (3600 * Second));
        _clock.Heard(2, _clock.Own - (3601 * Second));
        Assert.That(_clock.Now, Is.EqualTo(_clock.Own - (3600 * Second)));
        _clock.Lost(2);
        Assert.That(_clock.Now, Is.EqualTo(_clock.Own), "of two clocks the later one counts");
    }
}
