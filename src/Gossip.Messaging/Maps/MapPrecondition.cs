using Gossip.Scheduling;

namespace Gossip.Messaging.Maps;

/// <summary>
/// An extra condition that must be met before the application may use the local copy of a map, beside having all entries. For example,
/// the distributed cache waits until no other instance keeps the entries in a backing store.
/// </summary>
/// <param name="Reason">A sentence for the log and the health check that says what the map waits for.</param>
/// <param name="Wait">A function that completes when the condition is met.</param>
internal sealed record MapPrecondition(string Reason, Func<CancellationToken, Task> Wait)
{
    /// <summary>
    /// A callback, called under the map's lock, that says whether a copy which has fallen behind must wait for the precondition again
    /// once it has caught up. If it is set, a copy also waits again when it meets the other side of a split-brain. If it is
    /// <see langword="null"/>, the precondition has to be met only once.
    /// </summary>
    public Func<bool>? IsDueAfterAbsence { get; init; }

    /// <summary>
    /// Waits for the precondition and then lets the application use the map. With <see cref="IsDueAfterAbsence"/>, it repeats
    /// that each time the precondition is required again, until the map stops.
    /// </summary>
    public async Task RunAsync(MapReplica map, ActorHost host, CancellationToken stopping)
    {
        await MeetAsync(map, host, stopping);
        while (IsDueAfterAbsence is not null && !map.HasEnded)
        {
            await map.PreconditionDue.WaitAsync(stopping);
            await MeetAsync(map, host, stopping);
        }
    }

    /// <summary>
    /// Waits until the copy has caught up, runs <see cref="Wait"/>, and marks the precondition as met. It starts over if the
    /// copy is behind at the end, or the precondition was required again, because only an up-to-date copy is in contact with all members
    /// that may serve.
    /// </summary>
    private async Task MeetAsync(MapReplica map, ActorHost host, CancellationToken stopping)
    {
        while (map.UnmetPrecondition is not null)
        {
            await map.CaughtUp.UntilAsync(() => !map.IsBehind || map.HasEnded, stopping);
            if (map.HasEnded)
            {
                return;
            }

            int demands = map.Read(() => map.PreconditionDemands);
            await host.RunAsideAsync(async () => await Wait(stopping));
            map.ClearPrecondition(demands);
        }
    }
}
