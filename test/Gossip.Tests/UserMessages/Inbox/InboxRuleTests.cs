using System.Globalization;
using Gossip.UserMessages.Inbox;

namespace Gossip.Tests.UserMessages.Inbox;

public sealed class InboxRuleTests
{
    /// <summary>Senders ask for a second, which is the patience, and the reader takes nothing.</summary>
    private const string Stop = "ask 0, ask 250, ask 500, ask 750, ask 1000";

    /// <summary>Each step has its time in milliseconds. The verdict is that of the last step.</summary>
    [TestCase("room 0", "Take")]
    [TestCase("ask 0", "Hold")]
    [TestCase("crowd 0", "Refuse")]
    [TestCase("ask 0, ask 250, ask 500, ask 750, ask 999", "Hold")]
    [TestCase(Stop, "Drop")]
    [TestCase($"{Stop}, crowd 1001", "Drop")]
    [TestCase($"{Stop}, ask 60000", "Drop")]
    [TestCase($"{Stop}, room 1001", "Take")]

    // One message in each patience is enough.
    [TestCase("ask 0, ask 250, ask 500, ask 750, take 900, ask 1000, ask 1250, ask 1500, ask 1750", "Hold")]

    // Only the time counts in which senders wait.
    [TestCase("take 0, ask 60000", "Hold")]
    [TestCase("ask 0, ask 20, ask 60000", "Hold")]
    [TestCase("ask 0, ask 250, ask 500, ask 750, empty 900, ask 1000", "Hold")]

    // A stopped reader must catch up, or read for the patience.
    [TestCase($"{Stop}, take 1100, ask 1101", "Drop")]
    [TestCase($"{Stop}, take 1100, empty 1101, ask 1102", "Hold")]
    [TestCase($"{Stop}, take 1100, take 1600, take 2099, ask 2100", "Drop")]
    [TestCase($"{Stop}, take 1100, take 1600, take 2100, ask 2101", "Hold")]
    [TestCase($"{Stop}, take 1100, take 2600, take 4100, ask 4101", "Drop")]
    public void Senders_wait_only_for_a_reader_that_reads(string steps, string verdict) =>
        Assert.That($"{Play(new InboxRule(TimeSpan.FromSeconds(1)), steps)}", Is.EqualTo(verdict));

    [TestCase("ask 0", 2999, false)]
    [TestCase("ask 0", 3000, true)]
    [TestCase(Stop, 1000, true)]
    public void A_reader_is_far_behind_after_three_seconds_or_a_stop(string steps, int longestWait, bool isFarBehind)
    {
        var rule = new InboxRule(TimeSpan.FromSeconds(1));

        Play(rule, steps);

        Assert.That(rule.IsFarBehind(TimeSpan.FromMilliseconds(longestWait)), Is.EqualTo(isFarBehind));
    }

    private static InboxVerdict? Play(InboxRule rule, string steps)
    {
        InboxVerdict? verdict = null;
        foreach (string[] step in steps.Split(", ").Select(step => step.Split(' ')))
        {
            var now = TimeSpan.FromMilliseconds(int.Parse(step[1], CultureInfo.InvariantCulture));
            switch (step[0])
            {
                case "take":
                    rule.Took(now);
                    break;
                case "empty":
                    rule.CaughtUp();
                    break;
                default:
                    verdict = rule.Decide(hasRoom: step[0] == "room", held: step[0] == "crowd" ? InboxRule.MostHeld : 0, now);
                    break;
            }
        }

        return verdict;
    }
}
