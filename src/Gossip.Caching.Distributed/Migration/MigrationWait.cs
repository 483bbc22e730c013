using Gossip.Caching.Distributed.Store;
using Gossip.Messaging;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>Holds up an instance without the store until all others use memory.</summary>
internal sealed class MigrationWait(Messenger messenger, TimeProvider time, StoreLog log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <returns>Whether one of the others has a store.</returns>
    public async Task<bool> RunAsync(CancellationToken stopping)
    {
        Request<string, string> request = InstanceStatus.RequestOf(messenger);
        HashSet<string> met = [];
        string logged = "";
        while (true)
        {
            met.UnionWith(messenger.GetLinkedMembers(MessageScope.Application).Select(member => member.Name));
            if (met.Count == 0)
            {
                return false;
            }

            List<Answer<string>> answers = await request.AskAllAsync("", stopping).ToListAsync(stopping).ConfigureAwait(false);
            InstanceStatus[] inStore = [.. StatusesOf(answers).Where(status => !status.ServesMemory)];
            if (inStore is [] && !answers.Exists(answer => IsMissing(answer, met)))
            {
                return answers.Exists(answer => answer.IsAnswered);
            }

            string? obstacle = inStore.Select(status => status.Obstacle).Max(StringComparer.Ordinal);
            if (!string.IsNullOrEmpty(obstacle) && obstacle != logged)
            {
                logged = obstacle;
                log.WaitsForMove(obstacle);
            }

            await Task.Delay(Interval, time, stopping).ConfigureAwait(false);
        }
    }

    private static IEnumerable<InstanceStatus> StatusesOf(List<Answer<string>> answers) =>
        answers.Select(answer => InstanceStatus.Parse(answer.Value ?? "")).OfType<InstanceStatus>();

    /// <summary>A broken link is no answer, as long as its member counts as alive.</summary>
    private static bool IsMissing(Answer<string> answer, HashSet<string> met) => answer.Failure?.Failure switch
    {
        RequestFailure.NoAnswer or RequestFailure.Overloaded => true,
        RequestFailure.NotConnected => met.Contains(answer.Member.Name),
        _ => false,
    };
}
