using Gossip.Jobs.Schedules;

namespace Gossip.Jobs.Tests;

/// <summary>What a machine lacks when it does not know a time zone depends on its system.</summary>
public sealed class TimeZoneTests
{
    [Test]
    public void On_Windows_the_error_names_ICU_and_the_ids_of_Windows() =>
        Assert.That(ErrorOn(isWindows: true), Does.Contain("ICU").And.Contain("W. Europe Standard Time").And.Not.Contain("tzdata"));

    [Test]
    public void On_other_systems_the_error_names_tzdata() =>
        Assert.That(ErrorOn(isWindows: false), Does.Contain("tzdata").And.Not.Contain("ICU"));

    private static string ErrorOn(bool isWindows) =>
        Assert.Throws<ArgumentException>(() => Schedule.FindZone("report", "Europe/Nowhere", isWindows))!.Message;
}
