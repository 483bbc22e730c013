namespace Gossip.RateLimiting.Counting;

/// <summary>
/// What becomes of a count after a decision, if no other instance takes permits. A decision does not tell the segments of a sliding window, so all
/// its permits are taken to return with the last.
/// </summary>
internal sealed class Forecast
{
    private readonly int _limit;
    private readonly long _start;
    private Count _count;
    private long _now;

    /// <param name="rule">The rule of the count.</param>
    /// <param name="usage">What the decision has told.</param>
    /// <param name="age">The time since the decision.</param>
    public Forecast(Rule rule, Usage usage, TimeSpan age)
    {
        (long period, long reset, int used) = (rule.Pace.Period, usage.ResetAfter.Ticks, Math.Max(0, rule.Limit - usage.Remaining));
        int[]? segments = rule.Pace.Segments > 0 ? new int[rule.Pace.Segments] : null;
        segments?[Math.Clamp((reset - 1) / period, 0, segments.Length - 1)] = used;
        _count = new Count(rule.Pace, start: -((period - (reset % period)) % period), used, segments);
        (_limit, _start, _now) = (rule.Limit, age.Ticks, age.Ticks);
        _count.AdvanceTo(_now);
    }

    public Usage Usage => _count.Describe(_limit, _now);

    /// <summary>Serves requests one after the other.</summary>
    /// <param name="requests">The permits of each.</param>
    /// <returns>The time until the last has its permits.</returns>
    public TimeSpan Serve(IEnumerable<int> requests)
    {
        foreach (int permits in requests)
        {
            while (_count.Take(Math.Min(permits, _limit), _limit, _now) is { IsGranted: false, RetryAfter.Ticks: var wait })
            {
                if (wait > (long.MaxValue / 2) - _now)
                {
                    return TimeSpan.FromTicks(long.MaxValue / 2);
                }

                _count.AdvanceTo(_now += wait);
            }
        }

        return TimeSpan.FromTicks(_now - _start);
    }
}
