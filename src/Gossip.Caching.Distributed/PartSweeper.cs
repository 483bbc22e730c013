using Gossip.Hosting.Order;
using Gossip.Messaging;

namespace Gossip.Caching.Distributed;

/// <summary>
/// Removes the parts that belong to no whole value: it has expired or was evicted, or its writer has ended midway, or nothing else has removed them.
/// Every instance does this, by one rule: the parts have been loose, and no more have come, for <see cref="Grace"/>.
/// </summary>
/// <param name="open">Returns the values, once the host has started.</param>
/// <param name="time">The clock.</param>
internal sealed class PartSweeper(Func<StoredValues> open, TimeProvider time)
{
    /// <summary>Twice as long as a write waits to be confirmed. By then the next part has come, and all have the write that replaced a value.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>For each write with loose parts: their number, and the timestamp at which it last rose.</summary>
    private Dictionary<Guid, (int Count, long Since)> _loose = [];

    public void AddSteps(HostedPart part)
    {
        part.On(HostStep.StartWork, () => part.StartLoop("removes the loose parts of large values", RunAsync));
        part.On(HostStep.StopWork, part.StopLoopsAsync);
    }

    private async Task RunAsync(CancellationToken stoppingToken)
    {
        StoredValues values = open();
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await values.RemovePartsAsync(FindDue(values.FindLooseParts()), stoppingToken);
            }
            catch (MapBehindException)
            {
                _loose.Clear(); // the map logs why it is behind; what is left is found again afterwards
            }
        }
    }

    private List<string> FindDue(ILookup<Guid, string> loose)
    {
        long now = time.GetTimestamp();
        _loose = loose.ToDictionary(
            parts => parts.Key,
            parts => (parts.Count(), _loose.TryGetValue(parts.Key, out (int Count, long Since) seen) && parts.Count() <= seen.Count ? seen.Since : now));
        return [.. loose.Where(parts => time.GetElapsedTime(_loose[parts.Key].Since, now) >= Grace).SelectMany(parts => parts)];
    }
}
