namespace Gossip.InteropTests.Differential;

/// <summary>
/// A way in which Gossip deliberately differs from memberlist. Where its condition holds, Gossip must have exactly its result.
/// docs/design/protocol.md lists each by its name, with the reason.
/// </summary>
/// <param name="Name">The name in the manual.</param>
/// <param name="Applies">The condition. It does not depend on what either node does.</param>
/// <param name="Expect">Gossip's outcome, given that of memberlist.</param>
internal sealed record Difference(string Name, Func<Situation, bool> Applies, Func<Situation, Outcome, Outcome> Expect)
{
    /// <summary>
    /// The difference that comes before all others. Its condition is <see cref="Situation.FitsOnlyWithoutSome"/>. memberlist then refuses
    /// the push/pull, and Gossip must treat the entry as memberlist treats it in a packet.
    /// </summary>
    public const string OfVersionCheck = "The version check skips some members";

    private const uint LargestLeap = 1 << 26;

    /// <summary>The differences in the rules for one member. The first that applies counts.</summary>
    private static readonly Difference[] s_all =
    [
        new("A member cannot suspect itself",
            step => step is { IsPacket: true, SaysSuspect: true } && step.Update.Accuser == step.Told.Name,
            Ignores),
        new("An implausible incarnation is ignored",
            IsImplausible,
            Ignores),
        new("Incarnation 0 creates no record",
            step => step is { SaysAlive: true, Known: null, Told.Incarnation: 0 },
            Ignores),
        new("A stranger's goodbye is kept",
            step => step is { HasAddedRules: true, SaysAlive: true, Known: null } && step.Told.Incarnation <= GoodbyeOf(step),
            (step, _) => step.Unchanged with { Gossip = [Outcome.Dead(step.Told.Name, GoodbyeOf(step), step.Told.Name)] }),
        new("A new address needs a newer incarnation",
            step => step is { SaysAlive: true, IsAtAnotherAddress: true, Known.IsLive: false, IsNewer: false },
            Ignores),
        new("A claim to a live member's name is checked",
            step => step is { HasAddedRules: true, SaysAlive: true, IsAtAnotherAddress: true, Known.IsLive: true },
            Ignores),
        new("Missing versions contradict nothing",
            step => step is { IsAboutSelf: true, SaysAlive: true, IsAtAnotherAddress: false, Told.Versions: null } && RepeatsKnown(step),
            Ignores),
        new("A relayed update has the known versions",
            step => step is { IsAboutSelf: false, SaysAlive: true, IsNewer: true, Told.Versions: null, Known.Versions: not null }
                && !(step.IsAtAnotherAddress && step.Known.IsLive),
            (step, theirs) => theirs with { Gossip = [Outcome.Alive(step.Told with { Versions = step.Known!.Versions })] }),
        new("Refuting an earlier run costs no health",
            step => step.IsAboutSelf && (step.IsNewer || step.Told.State == MemberState.Left),
            (_, theirs) => theirs with { HealthPenalty = 0 }),
        new("Accusations raise the incarnation of the dead",
            step => step is { SaysAlive: false, Known.IsLive: false, IsNewer: true },
            (step, _) => step.Unchanged.With(step.Known! with { Incarnation = step.Told.Incarnation })),
        new("A newer suspicion starts again",
            step => step is { SaysSuspect: true, Known.State: MemberState.Suspect, IsNewer: true },
            (step, _) => Suspects(step, step.Update.Accuser)),
        new("Only live members can confirm",
            step => step is { SaysSuspect: true, Known.State: MemberState.Suspect } && step.History.ExpectsNoConfirmation(step.Told.Name),
            Ignores),
        new("A verdict is first a suspicion",
            step => step is { HasAddedRules: true, IsPacket: true, Told.State: MemberState.Failed, AccusesLiveMember: true },
            (step, _) => Suspects(step, step.Update.Accuser)),
        new("A goodbye in a push/pull is first a suspicion",
            step => step is { HasAddedRules: true, IsPacket: false, Told.State: MemberState.Left, AccusesLiveMember: true },
            (step, _) => Suspects(step, Cast.Self)),
    ];

    public static IEnumerable<string> Names => s_all.Select(difference => difference.Name).Prepend(OfVersionCheck);

    public static Difference? Find(Situation step) => step.IsDiscarded ? null : Array.Find(s_all, difference => difference.Applies(step));

    private static Outcome Ignores(Situation step, Outcome theirs) => step.Unchanged;

    private static Outcome Suspects(Situation step, string accuser)
    {
        Entry known = step.Known!;
        bool isNews = known.State == MemberState.Alive || step.IsNewer || step.History.IsConfirmation(known.Name, accuser);
        Outcome suspected = step.Unchanged.With(known with { State = MemberState.Suspect, Incarnation = step.Told.Incarnation });
        return isNews ? suspected with { Gossip = [Outcome.Suspect(known.Name, step.Told.Incarnation, accuser)] } : step.Unchanged;
    }

    /// <summary>All members here are new, so their alive messages, and all updates about the node itself, may leap far.</summary>
    private static bool IsImplausible(Situation step)
    {
        bool isAmongLast = step.Told.Incarnation > uint.MaxValue - LargestLeap;
        if (step.IsAboutSelf)
        {
            return isAmongLast;
        }

        bool leaps = step.IsNewer && step.Told.Incarnation - step.Known!.Incarnation > LargestLeap;
        return leaps && (isAmongLast || !step.SaysAlive);
    }

    private static bool RepeatsKnown(Situation step) =>
        step.Told.Incarnation == step.Known!.Incarnation && step.Told.Metadata.SequenceEqual(step.Known.Metadata);

    private static uint GoodbyeOf(Situation step) => step.History.GoodbyeOf(step.Told.Name);
}
