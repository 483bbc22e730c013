namespace Gossip.SessionBench;

/// <summary>The pages of a load. All read their session, and some write it too.</summary>
/// <param name="Name">Its name in the results.</param>
/// <param name="WritingShare">The share of the pages that write.</param>
internal sealed record PageMix(string Name, double WritingShare)
{
    public static PageMix Reading { get; } = new("reading", 0);

    public static PageMix Mixed { get; } = new("mixed", 0.1);

    public static PageMix Writing { get; } = new("writing", 1);

    /// <summary>Drawn at random, because every tenth page of a visitor would always go to the same one of ten instances.</summary>
    public bool NextWrites() => Random.Shared.NextDouble() < WritingShare;
}
