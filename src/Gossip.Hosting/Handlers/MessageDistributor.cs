using System.Threading.Channels;
using Gossip.Supervision;

namespace Gossip.Hosting.Handlers;

/// <summary>
/// Passes each message to every handler. Only a few messages wait for each handler; the others wait in the inbox, which has limits and
/// tells senders when it is full.
/// </summary>
internal static class MessageDistributor
{
    private const int MostWaiting = 16;

    /// <summary>Runs the loops of all handlers until the token is cancelled or the node has shut down. Does not throw.</summary>
    public static async Task RunAsync(Cluster cluster, IReadOnlyList<IMessageLoop> loops, Supervisor supervisor, CancellationToken stopping)
    {
        if (loops.Count == 0)
        {
            // The application receives the messages itself.
            return;
        }

        Channel<UserMessage>[] channels = [.. loops.Select(_ => Channel.CreateBounded<UserMessage>(MostWaiting))];
        Task running = Task.WhenAll(loops.Select((loop, i) =>
            supervisor.RunAsync("passes messages to a handler", token => loop.RunAsync(channels[i].Reader, token), stopping)));
        await supervisor.RunAsync("reads messages for the handlers", token => DistributeAsync(cluster, channels, token), stopping)
            .ConfigureAwait(false);
        Array.ForEach(channels, channel => channel.Writer.TryComplete());
        await running.ConfigureAwait(false);
    }

    private static async Task DistributeAsync(Cluster cluster, Channel<UserMessage>[] channels, CancellationToken stopping)
    {
        await foreach (UserMessage message in cluster.ReceiveAsync(stopping).ConfigureAwait(false))
        {
            foreach (Channel<UserMessage> channel in channels)
            {
                await channel.Writer.WriteAsync(message, stopping).ConfigureAwait(false);
            }
        }
    }
}
