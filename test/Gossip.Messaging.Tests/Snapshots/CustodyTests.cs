using Gossip.Messaging.Snapshots;
using static Gossip.Messaging.Snapshots.CustodyState;

namespace Gossip.Messaging.Tests.Snapshots;

/// <summary>
/// The rule for taking over a save. An instance looks while it is "running", while it is "stopping", or while it is stopping with the
/// "only-copy".
/// </summary>
internal sealed class CustodyTests
{
    [TestCase("", New, false)]
    [TestCase("hold", New, false)]
    [TestCase("running", TakingOver, false)]
    [TestCase("running behind", TakingOver, false)]
    [TestCase("running hold", Held, true)]
    [TestCase("running stopping hold", Held, true)]
    [TestCase("stopping", Aside, false)]
    [TestCase("stopping only-copy hold", Aside, false)]
    [TestCase("only-copy hold", Held, true)]
    [TestCase("running hold behind", Returning, false)]
    [TestCase("running hold behind hold", Held, true)]
    [TestCase("running hold behind running", TakingOver, false)]
    [TestCase("running hold behind stopping", Sparing, true)]
    [TestCase("running hold behind stopping hold", Sparing, true)]
    [TestCase("running hold behind stopping behind", Returning, false)]
    [TestCase("running hold behind only-copy", TakingOver, false)]
    public void It_serves_only_after_it_has_looked(string events, CustodyState state, bool serves)
    {
        Custody custody = After(events);

        Assert.That((custody.State, custody.MustLook), Is.EqualTo((state, !serves)));
    }

    [TestCase("", false, true)]
    [TestCase("", true, false)]
    [TestCase("running", true, true)]
    [TestCase("running hold", false, true)]
    [TestCase("running hold", true, false)]
    [TestCase("running hold behind", true, false)]
    public void A_stopping_instance_deletes_a_save_only_if_it_has_begun_to(string events, bool isStopping, bool takesOver) =>
        Assert.That(After(events).TryTakeOver(isStopping, hasOnlyCopy: false), Is.EqualTo(takesOver));

    private static Custody After(string events)
    {
        var custody = new Custody();
        foreach (string name in events.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            Action happen = name switch
            {
                "hold" => custody.Hold,
                "behind" => custody.FallBehind,
                _ => () => custody.TryTakeOver(isStopping: name != "running", hasOnlyCopy: name == "only-copy"),
            };
            happen();
        }

        return custody;
    }
}
