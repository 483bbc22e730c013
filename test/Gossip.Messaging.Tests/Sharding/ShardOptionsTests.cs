namespace Gossip.Messaging.Tests.Sharding;

/// <summary>Only the first call sets the options of a group.</summary>
public sealed class ShardOptionsTests
{
    private const int OptionsIgnored = 141;

    [Test]
    public void Other_options_in_a_later_call_are_reported_once()
    {
        using var log = new RecordedLog();
        using var messengers = new MessengerFixture(1, configure: node => node with { LoggerFactory = log });
        messengers[0].Shards("work", 8);

        messengers[0].Shards("work", 8, new ShardOptions { IsSticky = true });
        messengers[0].Shards("work", 8, new ShardOptions { NeedsMajority = true });

        Assert.That(log.Entries.Single(entry => entry.Id == OptionsIgnored).Text, Does.Contain("'work'").And.Contain("IsSticky = True"));
    }

    [Test]
    public void A_later_call_with_the_same_values_or_without_options_is_not_reported()
    {
        using var log = new RecordedLog();
        using var messengers = new MessengerFixture(1, configure: node => node with { LoggerFactory = log });
        messengers[0].Shards("work", 8, new ShardOptions { IsSticky = true });

        messengers[0].Shards("work", 8, new ShardOptions { IsSticky = true });
        messengers[0].Shards("work", 8);

        Assert.That(log.Entries.Select(entry => entry.Id), Has.None.EqualTo(OptionsIgnored));
    }
}
