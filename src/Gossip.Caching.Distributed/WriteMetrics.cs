using System.Diagnostics.Metrics;
using Gossip.Diagnostics;

namespace Gossip.Caching.Distributed;

/// <summary>The histogram of the cache's writes.</summary>
internal sealed class WriteMetrics : IDisposable
{
    /// <summary>In seconds: from a write within one machine to the longest wait for a confirmation.</summary>
    private static readonly double[] Bounds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 15];

    private readonly GuardedMeter _meter;
    private readonly GuardedHistogram _duration;
    private readonly TimeProvider _time;

    public WriteMetrics(CacheContext context)
    {
        _time = context.Time;
        _meter = new GuardedMeter(new MeterOptions(CacheSpans.SourceName) { Tags = context.MetricTags });
        _duration = _meter.CreateHistogram(
            "gossip.cache.write.duration",
            "s",
            "Duration of the sets and removals of the distributed cache.",
            Bounds);
    }

    public bool AreOn => _duration.Enabled;

    public long Now => _time.GetTimestamp();

    /// <param name="isSet">Whether it is a set, or a removal.</param>
    /// <param name="began">What <see cref="Now"/> was before the write.</param>
    /// <param name="failure">Why it has failed, if it has.</param>
    public void Record(bool isSet, long began, Exception? failure)
    {
        double seconds = _time.GetElapsedTime(began).TotalSeconds;
        KeyValuePair<string, object?> operation = new("gossip.operation", isSet ? "set" : "remove");
        if (failure is null)
        {
            _duration.Record(seconds, operation);
        }
        else
        {
            _duration.Record(seconds, operation, new("error.type", failure.GetType().FullName));
        }
    }

    public void Dispose() => _meter.Dispose();
}
