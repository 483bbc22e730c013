using System.Collections.Concurrent;

namespace Gossip.TestSupport.Doubles;

/// <summary>Counts what one node drops, by reason, as any user of the meter can.</summary>
internal sealed class DropCounter : IDisposable
{
    private readonly ConcurrentDictionary<string, long> _byReason = new();
    private readonly MetricRecorder _recorder;

    /// <param name="nodeName">At which node; no node of another test may be called the same.</param>
    public DropCounter(string nodeName) => _recorder = MetricRecorder.OfNode(nodeName, "gossip.messages.dropped", Count);

    public long Total => _byReason.Values.Sum();

    /// <summary>The reasons for which something was dropped.</summary>
    public IReadOnlyList<string> Faults => [.. _byReason.Where(drops => drops.Value > 0).Select(drops => drops.Key)];

    public long this[string reason] => _byReason.GetValueOrDefault(reason);

    /// <summary>Waits until packets have been dropped.</summary>
    /// <param name="number">How many.</param>
    /// <param name="within">How long at most.</param>
    public Task WaitForAsync(int number, TimeSpan within) =>
        Eventually.Async(() => Total >= number, within, $"{number} packets are counted as dropped");

    public void Dispose() => _recorder.Dispose();

    private void Count(RecordedMeasurement drops)
    {
        long count = (long)drops.Value;
        _byReason.AddOrUpdate(drops.Tag("gossip.reason"), count, (_, before) => before + count);
    }
}
