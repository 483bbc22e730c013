using Gossip.Scheduling;

namespace Gossip.Messaging.Maps;

/// <summary>What a copy has to wait for, beyond its entries, before the application uses it.</summary>
/// <param name="Reason">A sentence for the log and the health check.</param>
/// <param name="Wait">Waits for it.</param>
internal sealed record MapPrecondition(string Reason, Func<CancellationToken, Task> Wait)
{
    /// <summary>
    /// Tells whether a copy that is behind has to wait again once it has caught up. It is called under the map's lock. With it, a copy
    /// also waits again when it meets the other side of a split-brain. Without it, the precondition is met once and for all.
    /// </summary>
    public Func<bool>? IsDueAfterAbsence { get; init; }

    /// <summary>Meets the precondition whenever it is due.</summary>
    public async Task RunAsync(MapReplica map, ActorHost host, CancellationToken stopping)
    {
        await MeetAsync(map, host, stopping);
        while (IsDueAfterAbsence is not null && !map.HasEnded)
        {
            await map.PreconditionDue.WaitAsync(stopping);
            await MeetAsync(map, host, stopping);
        }
    }

    /// <summary>Only a current copy is in touch with all members that may serve. So the wait must begin and end with one.</summary>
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
