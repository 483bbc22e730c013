using System.Threading.Channels;

namespace Gossip.Hosting.Handlers;

/// <summary>Passes messages to one handler. Registered under the name of its cluster.</summary>
internal interface IMessageLoop
{
    /// <summary>How many messages the handler has handled, or has failed on. A call that the stop has cancelled does not count.</summary>
    long FinishedCount { get; }

    /// <summary>Runs until the token is cancelled or there are no more messages.</summary>
    Task RunAsync(ChannelReader<UserMessage> messages, CancellationToken stopping);
}
