using System.Runtime.CompilerServices;
using Gossip.Messaging;

namespace Gossip.SignalR.Servers;

/// <summary>A bus over the messenger of the host, for which it waits.</summary>
internal sealed class MessengerBus : IHubBus
{
    private readonly IMessengerAccessor _messengers;
    private readonly CancellationTokenSource _ending = new();
    private readonly Task<Subscription<ReadOnlyMemory<byte>>> _subscription;

    public MessengerBus(IMessengerAccessor messengers)
    {
        _messengers = messengers;
        _subscription = SubscribeAsync(_ending.Token);
    }

    /// <inheritdoc />
    public async Task SubscribeAsync(string topic) => await (await _subscription).AddAsync(topic);

    /// <inheritdoc />
    public async Task UnsubscribeAsync(string topic) => (await _subscription).Remove(topic);

    /// <inheritdoc />
    public bool HasOtherSubscribers(string topic) => _messengers.Current?.HasOtherSubscribers(topic) ?? false;

    /// <inheritdoc />
    public async ValueTask PublishAsync(string topic, byte[] message, CancellationToken cancellationToken)
    {
        Messenger messenger = await _messengers.WaitUntilStartedAsync(cancellationToken);
        await messenger.PublishAsync<ReadOnlyMemory<byte>>(topic, message, cancellationToken);
    }

    /// <inheritdoc />
    public async IAsyncEnumerable<BusMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Messenger messenger = await _messengers.WaitUntilStartedAsync(cancellationToken);
        await foreach (Received<ReadOnlyMemory<byte>> received in (await _subscription).ReadAsync(cancellationToken))
        {
            // The clients of this server have its own messages already. An estimate comes for every client and group, and would only fill the log.
            if (received.Publisher.Name != messenger.Cluster.LocalMember.Name && !received.IsEstimate)
            {
                yield return new BusMessage(
                    received.Topic, received.Publisher.Name, received.Missed > 0 ? default : received.Message, received.Missed);
            }
        }
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        if (_subscription.IsCompletedSuccessfully)
        {
            await (await _subscription).DisposeAsync();
        }

        _ending.Dispose();
    }

    private async Task<Subscription<ReadOnlyMemory<byte>>> SubscribeAsync(CancellationToken cancellationToken) =>
        (await _messengers.WaitUntilStartedAsync(cancellationToken)).Subscribe<ReadOnlyMemory<byte>>();
}

/// <summary>Opens buses over the messenger of the host.</summary>
internal sealed class MessengerBuses(IMessengerAccessor messengers) : IHubBusFactory
{
    /// <inheritdoc />
    public IHubBus Open() => new MessengerBus(messengers);
}
