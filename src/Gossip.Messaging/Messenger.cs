using System.Buffers;
using System.Diagnostics.Metrics;
using System.Runtime.InteropServices;
using System.Text;
using Gossip.Messaging.Keys;
using Gossip.Messaging.Links;
using Gossip.Messaging.Maps;
using Gossip.Messaging.Reports;
using Gossip.Messaging.Requests;
using Gossip.Messaging.Sharding;
using Gossip.Messaging.Topics;
using Gossip.Scheduling;
using Gossip.Transports;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>
/// Exchanges messages with the other members of a cluster: topics, requests, replicated maps and shares of work. Keeps one connection to every
/// other member that has a messenger, on the cluster's port. Members without one, also those of other makes, get nothing.
/// </summary>
/// <remarks>
/// All members may be called from any thread. A cluster can have one messenger. Messages are as confidential as the cluster: set
/// <see cref="GossipOptions.Keyring"/> or use the TLS transport outside a trusted network.
/// </remarks>
public sealed partial class Messenger : IAsyncDisposable
{
    /// <summary>The maximum length of a message, in bytes as it is sent.</summary>
    public const int MaximumMessageLength = 20 << 20;

    /// <summary>The largest buffer that is kept for the next message, in bytes.</summary>
    private const int LargestOutput = 64 << 10;

    /// <summary>How long a messenger that closes waits for members to take what is queued.</summary>
    private static readonly TimeSpan TimeToClose = TimeSpan.FromSeconds(2);

    private readonly Cluster _cluster;
    private readonly MessengerOptions _options;
    private readonly PlainOrSerialized _serializer;
    private readonly ActorHost _host;
    private readonly Errands _errands;
    private readonly Mesh _mesh;
    private readonly TopicExchange _topics;
    private readonly RequestExchange _requests;
    private readonly MapExchange _maps;
    private readonly ShardExchange _shards;
    private readonly CancellationTokenSource _ending = new();
    private readonly KeyRotator _keys;
    private readonly Meter _metrics;
    private readonly Lock _gate = new();
    private readonly HashSet<TopicQueue> _queues = [];

    /// <summary>Used again for the next message, unless it is in use.</summary>
    private ArrayBufferWriter<byte>? _output;
    private Task? _closing;

    private Messenger(Cluster cluster, MessengerOptions options)
    {
        NodeContext node = cluster.Context;
        _cluster = cluster;
        _options = options;
        _serializer = new PlainOrSerialized(options.Serializer);
        _host = new ActorHost(node.Options.Scheduler, node.Time, (part, exception, _) => node.Diagnostics.PartFailed(part, exception));
        _metrics = MessengerMetrics.Create(node);
        ILogger log = new GuardedLogger(node.Options.LoggerFactory.CreateLogger("Gossip"));

        // With a fixed seed, the time keeps the messengers of one node apart.
        ulong instance = Instances.Numbers(node.Options.RandomSeed + 2 + node.Time.GetTimestamp().GetHashCode())();
        var settings = new LinkSettings(instance, options.MaximumQueuedBytes, node.Time);
        _topics = new TopicExchange(node.Time, options.MaximumLogBytes);
        _errands = new Errands(node.Diagnostics.PartFailed);
        _requests = new RequestExchange(cluster, options, _errands);
        _maps = new MapExchange(settings.Instance, node.Time, _serializer, new MapDiagnostics(log, _metrics, node.Time));
        _shards = new ShardExchange(() => cluster.LocalMember, node.Time, log, ShardExchange.DefaultPause, _ending.Token);
        _keys = new KeyRotator(cluster, _requests, options.RequestTimeout);
        _keys.Listen();
        var exchanges = new Dictionary<ExchangeKind, IExchange>
        {
            [ExchangeKind.Topics] = _topics,
            [ExchangeKind.Requests] = _requests,
            [ExchangeKind.Maps] = _maps,
            [ExchangeKind.Shards] = _shards,
        };
        _mesh = new Mesh(cluster, _host, _errands, settings, exchanges)
        {
            ClusterEnded = End,
            Crashed = _topics.Crashed,
            Left = _shards.Left,
            SelfLeft = _shards.Retire,
        };
        MessengerMetrics.AddTo(_metrics, _mesh, _topics);
        Reports = new ReportExchange(cluster, _requests, () => _mesh.LinkCount);
        Reports.Listen();
    }

    /// <summary>The cluster whose members exchange messages.</summary>
    public Cluster Cluster => _cluster;

    /// <summary>The number of other members that messages can be exchanged with now.</summary>
    public int LinkCount => _mesh.LinkCount;

    /// <summary>What members tell each other about their measurements.</summary>
    internal ReportExchange Reports { get; }

    /// <summary>Starts a messenger. The first message waits until this node is linked with the members it knows, but at most a second.</summary>
    /// <param name="cluster">The cluster. It must run as long as the messenger does.</param>
    /// <param name="options">The options; copied.</param>
    /// <returns>The messenger. Dispose it before the cluster, so that queued messages are still sent.</returns>
    /// <exception cref="ArgumentException">An option is not valid. The message names it.</exception>
    /// <exception cref="InvalidOperationException">The cluster has a messenger that is not disposed.</exception>
    public static Messenger Start(Cluster cluster, MessengerOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        options = (options ?? new MessengerOptions()) with { };
        options.Validate();
        if (cluster.SetHasMessenger(true))
        {
            throw new InvalidOperationException("This cluster has a messenger already. Use that one, or dispose it first.");
        }

        var messenger = new Messenger(cluster, options);
        messenger._host.Start("errands", messenger._errands.RunAsync);
        messenger._host.Start("topics", messenger._topics.RunAsync);
        messenger._host.Start("maps", messenger._maps.RunAsync);
        messenger._host.StartAside("files of maps", messenger._maps.SaveAsync);
        messenger._mesh.Start();
        return messenger;
    }

    /// <summary>Returns a topic. The same name and message type must be used on all members.</summary>
    /// <typeparam name="T">The type of its messages.</typeparam>
    /// <param name="name">The name of the topic, 1 to 512 bytes as UTF-8.</param>
    /// <returns>The topic. It costs nothing until it is used.</returns>
    /// <exception cref="ArgumentException">The name is empty, too long or not valid Unicode.</exception>
    public Topic<T> Topic<T>(string name)
    {
        CheckName(name);
        return new Topic<T>(this, name);
    }

    /// <summary>Publishes a message to all subscribers of a topic, in this process and on other members.</summary>
    /// <typeparam name="T">The type of the message.</typeparam>
    /// <param name="topic">The name of the topic, 1 to 512 bytes as UTF-8.</param>
    /// <param name="message">The message, at most <see cref="MaximumMessageLength"/> bytes when serialised.</param>
    /// <param name="cancellationToken">Cancels publishing. Has no effect after the message is queued.</param>
    /// <returns>
    /// A task that completes when the message is queued for every subscriber. Each gets it once, and the messages of one publisher in the order of
    /// these calls, unless a connection breaks or it is too slow. Then it is told how many it missed.
    /// </returns>
    /// <exception cref="ArgumentException">The name is empty, too long or not valid Unicode, or the message is too long.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The messenger is disposed.</exception>
    public async ValueTask PublishAsync<T>(string topic, T message, CancellationToken cancellationToken = default)
    {
        CheckName(topic);
        await StartedAsync(cancellationToken);
        Memory<byte> bytes = Serialize(message, TopicMessage.HeaderLength, MessageLog.LongestCopied, out RentedBytes? rented);
        await _topics.PublishAsync(topic, bytes, rented, _cluster.LocalMember, cancellationToken);
        rented?.Release();
    }

    /// <summary>Creates a subscription that can follow any number of topics. Messages of one publisher come in order, whatever their topic.</summary>
    /// <typeparam name="T">The type of the messages.</typeparam>
    /// <returns>The subscription. Dispose it to end it.</returns>
    public Subscription<T> Subscribe<T>()
    {
        var queue = new TopicQueue(_options.SubscriberDepth, _options.MaximumSubscriberBytes);
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closing is not null, this);
            _queues.Add(queue);
        }

        return new Subscription<T>(this, queue);
    }

    /// <summary>Returns the replicated map of this name. The first call of a process creates it, and reads its file if it has one.</summary>
    /// <typeparam name="T">The type of the values, the same on every member.</typeparam>
    /// <param name="name">The name of the map, 1 to 512 bytes as UTF-8.</param>
    /// <param name="options">The options; used by the first call only.</param>
    /// <returns>The map. Other members have its entries as soon as they have a map of this name.</returns>
    /// <exception cref="ArgumentException">The name is empty, too long or not valid Unicode, or an option is out of range.</exception>
    /// <exception cref="InvalidOperationException">This process has a map of this name with values of another type.</exception>
    /// <exception cref="ObjectDisposedException">The messenger is disposed.</exception>
    public ReplicatedMap<T> Map<T>(string name, ReplicatedMapOptions? options = null) => _maps.Map<T>(name, options);

    /// <summary>Returns a group of numbered shards of work that members share. Members with different counts share no work with each other.</summary>
    /// <param name="name">The name of the group, 1 to 255 bytes as UTF-8.</param>
    /// <param name="count">The number of shards, 1 to 4,096: about ten for each member that you expect.</param>
    /// <returns>The shards. This node takes part in the work while it watches them.</returns>
    /// <exception cref="ArgumentException">The name or the count is out of range, or this process uses the name with another count.</exception>
    /// <exception cref="InvalidOperationException">This process uses 256 other groups already.</exception>
    public Shards Shards(string name, int count) => _shards.Open(name, count);

    /// <summary>
    /// Sends what is queued, for at most 2 seconds, and closes all connections. Subscriptions end, and requests fail. May be called any number of
    /// times.
    /// </summary>
    /// <returns>A task that completes when everything has ended.</returns>
    public async ValueTask DisposeAsync()
    {
        Task closing;
        lock (_gate)
        {
            closing = _closing ??= _host.RunAsideAsync(CloseAsync);
        }

        await closing;
    }

    /// <summary>Says for people what this messenger has done and what it holds.</summary>
    internal string Describe() =>
        $"{_topics.PublishedCount:N0} messages published, {_topics.ReceivedCount:N0} received, {_topics.MissedCount:N0} missed"
        + string.Concat(_maps.Counts.Take(10).Select(map => $"; map {map.Name}: {map.Count:N0}"));

    /// <summary>Whether other members subscribe to a topic, as far as this one knows.</summary>
    internal bool HasOtherSubscribers(string topic) => _topics.HasOtherSubscribers(topic);

    /// <summary>Waits for the join and the first links if a new map was written, at most for a second. A node that has left gets no links.</summary>
    internal async Task LinkForEarlyWritesAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(TimeToClose / 2, _cluster.Context.Time, cancellationToken);
        while (_maps.Replicas.Any(map => map.HasEarlyWrites) && !_cluster.Context.Local.IsLeaving && !deadline.Token.IsCancellationRequested
            && (_cluster.JoinState == JoinState.Joining || !await _host.RunAsync(() => Task.FromResult(_mesh.IsSettled()))))
        {
            await _cluster.Context.Time.DelayAsync(TimeSpan.FromMilliseconds(10), CancellationToken.None);
        }
    }

    internal static void CheckName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);

        // Half of a surrogate pair causes an ArgumentException here. Other members would read another name.
        if (name.Length > TopicMessage.MaximumNameLength || MapReader.StrictUtf8.GetByteCount(name) > TopicMessage.MaximumNameLength)
        {
            throw new ArgumentException($"The name has {Encoding.UTF8.GetByteCount(name):N0} bytes; at most {TopicMessage.MaximumNameLength} are allowed.", nameof(name));
        }
    }

    internal void Subscribe(string topic, TopicQueue queue)
    {
        ObjectDisposedException.ThrowIf(_closing is not null, this);
        _topics.Subscribe(topic, queue);
    }

    internal ValueTask ConfirmAsync(string topic, CancellationToken cancellationToken) => _topics.ConfirmAsync(topic, _mesh.Started, cancellationToken);

    internal void Unsubscribe(string topic, TopicQueue queue) => _topics.Unsubscribe(topic, queue);

    internal void End(TopicQueue queue)
    {
        queue.Complete();
        lock (_gate)
        {
            _queues.Remove(queue);
        }
    }

    /// <summary>Reads a message. One that cannot be read counts as missed.</summary>
    internal Received<T> Read<T>(in QueuedMessage message)
    {
        if (message.Missed > 0)
        {
            return new Received<T>(message.Topic, message.Publisher, message.Missed) { IsEstimate = message.IsEstimate };
        }

        try
        {
            return new Received<T>(message.Topic, message.Publisher, typeof(T) == typeof(byte[]) && message.OwnedArray is { } array
                ? (T)(object)array
                : _serializer.Deserialize<T>(message.Payload));
        }
        catch (Exception exception)
        {
            _cluster.Context.Diagnostics.PartFailed("reading a message of a topic", exception);
            return new Received<T>(message.Topic, message.Publisher, missed: 1);
        }
    }

    private async ValueTask StartedAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_closing is not null, this);
        await _mesh.Started;
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Serialises a message after room for a header.</summary>
    private Memory<byte> Serialize<T>(T message, int headerLength) => Serialize(message, headerLength, longestRented: 0, out _);

    private Memory<byte> Serialize<T>(T message, int headerLength, int longestRented, out RentedBytes? rented)
    {
        rented = null;
        if (typeof(T) == typeof(byte[]) && message is byte[] { Length: <= MaximumMessageLength } plain)
        {
            Memory<byte> copy = Allocate(headerLength + plain.Length, out rented);
            plain.CopyTo(copy[headerLength..]);
            return copy;
        }

        ArrayBufferWriter<byte> output = Interlocked.Exchange(ref _output, null) ?? new ArrayBufferWriter<byte>();
        output.ResetWrittenCount();
        output.GetSpan(headerLength);
        output.Advance(headerLength);
        _serializer.Serialize(output, message);
        if (output.WrittenCount - headerLength > MaximumMessageLength)
        {
            throw new ArgumentException(
                $"The message has {output.WrittenCount - headerLength:N0} bytes; at most {MaximumMessageLength:N0} are allowed.", nameof(message));
        }

        if (output.Capacity > LargestOutput && output.WrittenCount >= output.Capacity / 2)
        {
            // Messages wait in queues that count their bytes, so the buffer goes with one only if most of it is in use.
            return MemoryMarshal.AsMemory(output.WrittenMemory);
        }

        Memory<byte> bytes = Allocate(output.WrittenCount, out rented);
        output.WrittenMemory.CopyTo(bytes);
        _output = output.Capacity <= LargestOutput ? output : null;
        return bytes;

        Memory<byte> Allocate(int length, out RentedBytes? buffer)
        {
            buffer = length >= RentedBytes.Shortest && length <= longestRented ? new RentedBytes(length) : null;
            return buffer?.Memory ?? GC.AllocateUninitializedArray<byte>(length);
        }
    }

    private async Task CloseAsync()
    {
        using (var deadline = new CancellationTokenSource(TimeToClose, _cluster.Context.Time))
        {
            _maps.Close();
            await FlushMapsAsync();
            _topics.Close();
            await _host.RunAsync(() => _mesh.CloseAsync(deadline.Token));
        }

        End();
        if (await _host.StopAsync(_cluster.Context.Options.Limits.LeaveTimeout) is { Count: > 0 } heldUp)
        {
            _cluster.Context.Diagnostics.Log.HeldUp(string.Join(", ", heldUp), _cluster.Context.Options.Limits.LeaveTimeout);
        }

        _cluster.SetHasMessenger(false);
    }

    /// <summary>Waits until the linked members have handled the writes to maps, for most of <see cref="TimeToClose"/> at the longest.</summary>
    private async Task FlushMapsAsync()
    {
        using var deadline = new CancellationTokenSource(0.75 * TimeToClose, _cluster.Context.Time);
        if (_maps.Replicas.Any(map => map.HasEarlyWrites))
        {
            // Links are ordered. A member that refuses this request has answered for its maps before.
            await LinkForEarlyWritesAsync(deadline.Token);
            await Task.WhenAll(_requests.Members.Select(member => TryAskAsync<string>("gossip: flush", member, new byte[RequestExchange.RequestHeaderLength], deadline.Token)));
        }

        while (_maps.Replicas.Any(map => map.IsSending))
        {
            if (deadline.IsCancellationRequested)
            {
                _cluster.Context.Diagnostics.PartFailed("sending the last writes of maps", new TimeoutException("A member did not take all of them in time."));
                return;
            }

            await _cluster.Context.Time.DelayAsync(TimeSpan.FromMilliseconds(10), CancellationToken.None);
        }
    }

    /// <summary>Ends all subscriptions and requests.</summary>
    private void End()
    {
        _ending.Cancel();
        lock (_gate)
        {
            foreach (TopicQueue queue in _queues)
            {
                queue.Complete();
            }
        }

        _requests.Close();
        _maps.Close();
        _metrics.Dispose();
    }
}
