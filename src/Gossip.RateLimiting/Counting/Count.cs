namespace Gossip.RateLimiting.Counting;

/// <summary>The permits that one key has in use. It has no timer: it catches up when it is asked. Times are ticks of any one clock.</summary>
internal struct Count(Pace pace, long start, double used, int[]? segments)
{
    public Count(Pace pace, long now)
        : this(pace, now, used: 0, pace.Segments > 0 ? new int[pace.Segments] : null)
    {
    }

    public Pace Pace { readonly get; set; } = pace;

    /// <summary>When the current period began.</summary>
    public long Start { readonly get; set; } = start;

    /// <summary>The permits in use. A share of a token bucket gets fractions back.</summary>
    public double Used { readonly get; private set; } = used;

    /// <summary>The permits of each period of a sliding window, the current one last.</summary>
    public int[]? Segments { get; } = segments;

    /// <summary>Orders the keys of a table by their latest use.</summary>
    public long LastUse { readonly get; set; }

    /// <summary>Returns the permits that are due. A count that reaches 0 is like a new one: its period begins with the next request.</summary>
    public void AdvanceTo(long now)
    {
        long periods = (now - Start) / Pace.Period;
        if (periods > 0 && Segments is null)
        {
            Used = Math.Max(0, Used - (periods * Pace.Refill));
        }
        else if (periods > 0)
        {
            int expired = (int)Math.Min(periods, Segments!.Length);
            Segments.AsSpan(expired).CopyTo(Segments);
            Segments.AsSpan(^expired..).Clear();
            Used = Segments.Sum(permits => (double)permits);
        }

        Start = Used > 0 ? Start + (periods * Pace.Period) : now;
    }

    /// <summary>Takes the permits if the limit allows it.</summary>
    public Decision Take(int permits, int limit, long now)
    {
        double missing = Used + Math.Max(permits, 1) - limit;
        if (missing > 0)
        {
            return new Decision(TimeToReturn(missing, now), Describe(limit, now));
        }

        Add(permits);
        return new Decision(TimeSpan.Zero, Describe(limit, now));
    }

    public readonly Usage Describe(int limit, long now) => new((int)Math.Max(0, limit - Used), Used > 0 ? TimeToReturn(Used, now) : TimeSpan.Zero);

    /// <summary>Takes the permits, whatever the limit is.</summary>
    public void Add(int permits) => Add(permits, ^1);

    /// <summary>Adds what another instance has counted. Both must have advanced to the same time. The period that began first continues.</summary>
    public void Add(in Count other)
    {
        Start = Math.Min(Start, other.Start);
        if (other.Segments is null)
        {
            Used += other.Used;
            return;
        }

        for (int segment = 0; segment < other.Segments.Length; segment++)
        {
            Add(other.Segments[segment], segment);
        }
    }

    private void Add(int permits, Index segment)
    {
        Used += permits;
        Segments?[segment] = int.CreateSaturating((long)Segments[segment] + permits);
    }

    /// <summary>The conversion saturates.</summary>
    private readonly TimeSpan TimeToReturn(double permits, long now) =>
        TimeSpan.FromTicks(Math.Max(1, (long)((PeriodsToReturn(permits) * Pace.Period) - (now - Start))));

    private readonly double PeriodsToReturn(double permits)
    {
        if (Segments is null)
        {
            return Math.Max(1, Math.Ceiling(permits / Pace.Refill));
        }

        int periods = 0;
        while (permits > 0 && periods < Segments.Length)
        {
            permits -= Segments[periods++];
        }

        return periods;
    }
}
