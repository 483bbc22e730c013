using System.Net;
using Gossip.Hosting.Registry;

namespace Gossip.Hosting.Tests.Registry;

/// <summary>Which entries count as alive, whatever the clocks say.</summary>
public sealed class SightingsTests
{
    private const long Hour = 3_600_000;

    private static readonly RegistryEntry Entry = new("other", IPEndPoint.Parse("10.0.0.2:7946"), "machine");

    private readonly Sightings _sightings = new("own", _ => false);

    private Sighting Other => _sightings.All.Single();

    [TestCase(14_000, true, false)]
    [TestCase(15_000, false, false)]
    [TestCase(Hour, false, true)]
    [TestCase(-Hour, true, false)]
    [TestCase(long.MaxValue, false, true)]
    [TestCase(-long.MaxValue, true, false)]
    public void The_first_age_is_relative_to_the_own_entry(long age, bool isAlive, bool isExpired)
    {
        Read(-age);

        Assert.That((Other.IsAlive, Other.IsExpired), Is.EqualTo((isAlive, isExpired)));
    }

    [Test]
    public void An_entry_from_a_clock_that_is_behind_is_alive_once_it_changes()
    {
        Read(-Hour);
        Read(5_000 - Hour);

        Assert.That((Other.IsAlive, Other.IsElder, Other.IsExpired), Is.EqualTo((true, true, false)));
    }

    [Test]
    public void An_entry_that_was_deleted_and_comes_back_is_alive_and_still_an_elder()
    {
        Read(-Hour);
        Read(null);
        Read(5_000 - Hour);

        Assert.That((Other.IsAlive, Other.IsElder), Is.EqualTo((true, true)));
    }

    [Test]
    public void An_entry_from_the_future_expires_like_any_other()
    {
        Read(Hour, times: 120);
        Assert.That(Other.IsExpired, Is.False);

        Read(Hour);
        Assert.That(Other.IsExpired, Is.True);
    }

    [Test]
    public void Entries_do_not_age_while_the_registry_is_read_only()
    {
        Read(0);
        Read(0, isWritten: false, times: 200);

        Assert.That(Other.IsAlive, Is.True);
    }

    [Test]
    public void An_outage_does_not_revive_a_dead_entry()
    {
        Read(-60_000);
        _sightings.Missed();
        Read(-60_000, isWritten: false);
        Read(-60_000);

        Assert.That(Other.IsAlive, Is.False);
    }

    [Test]
    public void After_an_outage_at_the_start_old_entries_get_time_to_be_renewed()
    {
        _sightings.Missed();
        Read(-Hour, times: 3);
        Assert.That((Other.IsAlive, Other.IsElder), Is.EqualTo((true, true)));

        Read(-Hour);
        Assert.That(Other.IsAlive, Is.False);
    }

    [Test]
    public void An_instance_that_registers_later_is_no_elder()
    {
        Read(null);
        Read(0);

        Assert.That((Other.IsAlive, Other.IsElder), Is.EqualTo((true, false)));
    }

    private void Read(long? other, bool isWritten = true, int times = 1)
    {
        var own = new RegistryRow("own", 0, Entry);
        for (int read = 0; read < times; read++)
        {
            _sightings.Record(other is { } renewed ? [own, new RegistryRow("other", renewed, Entry)] : [own], isWritten);
        }
    }
}
