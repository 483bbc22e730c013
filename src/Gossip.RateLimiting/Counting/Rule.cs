using System.Threading.RateLimiting;

namespace Gossip.RateLimiting.Counting;

/// <summary>How many permits a key may use, and when they come back.</summary>
/// <param name="Limit">The most permits that can be in use.</param>
/// <param name="Pace">When they come back; the default for a concurrency limit.</param>
internal readonly record struct Rule(int Limit, Pace Pace)
{
    public bool IsConcurrency => Pace == default;

    /// <summary>How long it takes until all permits of a full count are back. The conversion saturates.</summary>
    public TimeSpan LongestReset => TimeSpan.FromTicks((long)(Math.Max(Math.Max(1, Pace.Segments), Math.Ceiling(Limit / Pace.Refill)) * Pace.Period));

    public static Rule Of(ConcurrencyLimiterOptions options) => new(Positive(options.PermitLimit, nameof(options.PermitLimit)), default);

    public static Rule Of(FixedWindowRateLimiterOptions options) => new(
        Positive(options.PermitLimit, nameof(options.PermitLimit)),
        new Pace(Ticks(options.Window, nameof(options.Window)), Pace.Everything, Segments: 0));

    public static Rule Of(SlidingWindowRateLimiterOptions options)
    {
        int segments = Positive(options.SegmentsPerWindow, nameof(options.SegmentsPerWindow));
        return segments <= Pace.MostSegments
            ? new Rule(
                Positive(options.PermitLimit, nameof(options.PermitLimit)),
                new Pace(Math.Max(1, Ticks(options.Window, nameof(options.Window)) / segments), Pace.Everything, segments))
            : throw new ArgumentException($"SegmentsPerWindow is {segments}. Set it to at most {Pace.MostSegments}.", nameof(options));
    }

    public static Rule Of(TokenBucketRateLimiterOptions options) => new(
        Positive(options.TokenLimit, nameof(options.TokenLimit)),
        new Pace(
            Ticks(options.ReplenishmentPeriod, nameof(options.ReplenishmentPeriod)),
            Positive(options.TokensPerPeriod, nameof(options.TokensPerPeriod)),
            Segments: 0));

    /// <summary>Returns the rule for one of several instances that each decide alone. The limit is rounded up.</summary>
    public Rule ShareOf(int instances) => new(((Limit - 1) / instances) + 1, Pace with { Refill = Pace.Refill / instances });

    private static int Positive(int value, string option) =>
        value > 0 ? value : throw new ArgumentException($"{option} is {value}. Set it to 1 or more.");

    private static long Ticks(TimeSpan value, string option) =>
        value > TimeSpan.Zero ? value.Ticks : throw new ArgumentException($"{option} is {value}. Set it to more than zero.");
}

/// <summary>When used permits come back. A fixed window is a token bucket that gets everything back.</summary>
/// <param name="Period">The time between two returns, in ticks.</param>
/// <param name="Refill">How many permits return each time, unless there are segments.</param>
/// <param name="Segments">For a sliding window, the number of periods after which a permit returns. Otherwise 0.</param>
internal readonly record struct Pace(long Period, double Refill, int Segments)
{
    public const double Everything = double.PositiveInfinity;

    /// <summary>Each segment takes four bytes for each key.</summary>
    public const int MostSegments = 1000;

    public bool IsValid => Period > 0 && Refill > 0 && Segments is >= 0 and <= MostSegments;
}
