namespace Gossip.Messaging.Tests.Links.Lines;

/// <summary>Sends a message of at least eight bytes, and ends when the call has returned and the receiving application has it.</summary>
/// <param name="caller">Identifies the caller among those with an open call. In a map, each has its own key.</param>
/// <param name="message">The message. Its first eight bytes are overwritten.</param>
internal delegate Task Call(int caller, byte[] message);

/// <summary>Makes calls of each <see cref="Way"/> from one member to another.</summary>
internal sealed class MemberPair
{
    private readonly Dictionary<long, TaskCompletionSource> _underWay = [];
    private readonly LineCluster _cluster;
    private long _lastId;

    public MemberPair(LineCluster cluster, Messenger sender, Messenger receiver)
    {
        _cluster = cluster;
        Sender = sender;
        Receiver = receiver;
        Read(receiver.Cluster.ReceiveAsync(), message => Arrived(message.Payload.Span));
    }

    public Messenger Sender { get; }

    public Messenger Receiver { get; }

    /// <summary>Adds two members, of which the older one sends.</summary>
    public static MemberPair Add(LineCluster cluster) => new(cluster, cluster.AddMember(), cluster.AddMember());

    /// <summary>Opens a topic, request or map with a name of its own, and waits until both members know of it.</summary>
    public Call Open(Way way, string name)
    {
        Call send = _cluster.Run(() => OpenAsync(way, $"{way} {name}"));
        _cluster.Advance(2);
        return async (caller, message) =>
        {
            long id = ++_lastId;
            BitConverter.TryWriteBytes(message, id);
            var arrival = new TaskCompletionSource();
            _underWay.Add(id, arrival);
            await send(caller, message);
            await arrival.Task;
        };
    }

    private async Task<Call> OpenAsync(Way way, string name)
    {
        Member destination = Receiver.Cluster.LocalMember;
        switch (way)
        {
            case Way.BestEffort:
                return (_, message) => Sender.Cluster.SendAsync(destination, message, Delivery.BestEffort);
            case Way.Reliable:
                return (_, message) => Sender.Cluster.SendAsync(destination, message, Delivery.Reliable);
            case Way.Broadcast:
                return (_, message) => Sender.Cluster.BroadcastAsync(message);
            case Way.Topic:
                Subscription<byte[]> subscription = Receiver.Subscribe<byte[]>();
                await subscription.AddAsync(name);
                Read(subscription.ReadAsync(), received => Arrived(received.Message));
                return async (_, message) => await Sender.PublishAsync(name, message);
            case Way.Request:
                Receiver.Request<byte[], bool>(name).Answer((message, _, _) => new ValueTask<bool>(Arrived(message)));
                Request<byte[], bool> request = Sender.Request<byte[], bool>(name);
                return (_, message) => request.AskAsync(destination, message);
            default:
                var options = new ReplicatedMapOptions { ConfirmWrites = way == Way.ConfirmedMap };
                ReplicatedMap<byte[]> map = Sender.Map<byte[]>(name, options);
                Read(Receiver.Map<byte[]>(name, options).WatchAsync(), change => Arrived(change.Value));
                return async (caller, message) => await map.SetAsync($"{caller}", message);
        }
    }

    /// <summary>Reads for as long as the simulation runs. It throws if the reader fails.</summary>
    private void Read<T>(IAsyncEnumerable<T> items, Action<T> take) => _cluster.Start(async () =>
    {
        await foreach (T item in items)
        {
            take(item);
        }
    });

    private bool Arrived(ReadOnlySpan<byte> message)
    {
        if (message.Length < sizeof(long) || !_underWay.Remove(BitConverter.ToInt64(message), out TaskCompletionSource? arrival))
        {
            return false;
        }

        arrival.SetResult();
        return true;
    }
}
