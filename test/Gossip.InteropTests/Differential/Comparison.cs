using Gossip.Members;

namespace Gossip.InteropTests.Differential;

/// <summary>
/// Gives the same random updates to memberlist and to Gossip, and fails at the first outcome that no <see cref="Difference"/> allows. Both
/// nodes restart when an allowed difference leaves them with different states. Different gossip counts too, because it shows that
/// only one of them has counted an accuser.
/// </summary>
internal sealed class Comparison(MemberlistUnderTest memberlist, int seed, bool hasAddedRules)
{
    private const int MostStepsOfRound = 60;

    private readonly Random _random = new(seed);
    private readonly List<Update> _round = [];
    private int _steps;

    /// <summary>How often each difference has made the outcomes differ.</summary>
    public Dictionary<string, int> Differences { get; } = [];

    /// <summary>The number of steps that changed the state of both nodes in the same way.</summary>
    public int CommonChanges { get; private set; }

    public async Task RunAsync(int steps)
    {
        while (_steps < steps)
        {
            await RunRoundAsync(Math.Min(MostStepsOfRound, steps - _steps));
        }
    }

    private async Task RunRoundAsync(int steps)
    {
        using var gossip = new GossipUnderTest(_random.Next(), hasAddedRules ? ProtocolRules.All : ProtocolRules.Memberlist);
        Outcome before = await IntroduceObserverAsync(gossip);
        var updates = new RandomUpdates(_random);
        var history = new History();
        while (_round.Count < steps)
        {
            var situation = new Situation(updates.Next(before), before, history, hasAddedRules);
            _round.Add(situation.Update);
            _steps++;
            Outcome theirs = await ApplyToMemberlistAsync(situation);
            Outcome ours = gossip.Apply(situation.Update);
            Compare(situation, theirs, ours);
            if (ours.State != theirs.State || ours.Gossiped != theirs.Gossiped)
            {
                return;
            }

            CommonChanges += ours.State == before.State ? 0 : 1;
            history.Add(situation, ours);
            before = ours;
        }
    }

    private async Task<Outcome> IntroduceObserverAsync(GossipUnderTest gossip)
    {
        _round.Clear();
        await memberlist.RestartAsync();
        var introduction = new Update(Cast.Observer, Accuser: "", Carrier.Packet);
        Outcome theirs = await memberlist.ApplyAsync(introduction);
        Assert.That(gossip.Apply(introduction).State, Is.EqualTo(theirs.State), "the state at the start");
        return theirs;
    }

    private async Task<Outcome> ApplyToMemberlistAsync(Situation situation)
    {
        Outcome theirs = await memberlist.ApplyAsync(situation.Update);
        if (!situation.FitsOnlyWithoutSome)
        {
            return theirs;
        }

        if (!theirs.AgreesWith(situation.Unchanged))
        {
            throw Failure(situation, $"memberlist should have refused this push/pull, but has:\n{theirs}");
        }

        Outcome ofPacket = await memberlist.ApplyAsync(situation.Update.AsPacket());
        CountIfDifferent(Difference.OfVersionCheck, theirs, ofPacket);
        return ofPacket;
    }

    private void Compare(Situation situation, Outcome theirs, Outcome ours)
    {
        Difference? difference = Difference.Find(situation);
        Outcome expected = difference?.Expect(situation, theirs) ?? theirs;
        if (!ours.AgreesWith(expected))
        {
            string verdict = difference is null ? "No named difference applies." : $"'{difference.Name}' demands:\n{expected}";
            throw Failure(situation, $"memberlist has:\n{theirs}\nGossip has:\n{ours}\n{verdict}");
        }

        if (difference is not null)
        {
            CountIfDifferent(difference.Name, theirs, ours);
        }
    }

    private void CountIfDifferent(string name, Outcome one, Outcome other)
    {
        if (!one.AgreesWith(other))
        {
            Differences[name] = Differences.GetValueOrDefault(name) + 1;
        }
    }

    private AssertionException Failure(Situation situation, string finding) => new($"""
        Seed {seed} fails at step {_steps}, {(hasAddedRules ? "with" : "without")} the added rules. The steps since both nodes started:
            {string.Join("\n    ", _round)}
        Before the last step, both had:
            {situation.Before.State}
        {finding}
        """);
}
