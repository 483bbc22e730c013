using System.Globalization;

namespace Gossip.ChaosTests.Attack;

/// <summary>How long an attack lasts and what it consists of: by environment variables, or the short form.</summary>
/// <param name="Duration"><c>GOSSIP_ATTACK</c>, as 01:00:00; 20 seconds without it.</param>
/// <param name="Seed"><c>GOSSIP_SEED</c>, as <see cref="Seeds.Current"/> reads it.</param>
/// <param name="Only">
/// <c>GOSSIP_ATTACK_ONLY</c>: the names of the acts to choose from, separated by commas, to find out which one does the harm.
/// <c>none</c> is a quiet run. All without it.
/// </param>
internal sealed record AttackPlan(TimeSpan Duration, int Seed, IReadOnlyList<string>? Only)
{
    private static readonly TimeSpan s_short = TimeSpan.FromSeconds(20);

    /// <summary>Reads the environment.</summary>
    public static AttackPlan FromEnvironment() => new(
        Variable("GOSSIP_ATTACK") is { } duration ? TimeSpan.Parse(duration, CultureInfo.InvariantCulture) : s_short,
        Seeds.Current,
        Variable("GOSSIP_ATTACK_ONLY")?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? text : null;
}
