using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Gossip.Joining;
using Gossip.Scheduling;
using Gossip.Security;
using Gossip.Synchronization.ViewRepair;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip;

/// <summary>
/// Looks into a cluster without becoming a member: any node answers a push/pull without members with its whole view. Works with every program
/// built on memberlist. Thread-safe.
/// </summary>
public sealed class ClusterReader
{
    private const int MaximumLabelLength = 255;
    private const int PingSize = 1400;
    private static readonly TimeSpan LongestTimeout = TimeSpan.FromDays(1);

    private readonly ClusterReaderOptions _options;
    private readonly LayerSettings _layers;
    private readonly StreamCodec _codec;
    private readonly SeedResolver _resolver = new(new SystemNames(), AddressFamilyPreference.Any);

    /// <summary>Creates a reader. It opens no connection yet.</summary>
    /// <param name="options">The options. By default, the cluster has neither keys nor a label.</param>
    /// <exception cref="ArgumentException">The label is too long.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    public ClusterReader(ClusterReaderOptions? options = null)
    {
        _options = options ?? new ClusterReaderOptions();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(_options.Timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(_options.Timeout, LongestTimeout);
        byte[] label = Encoding.UTF8.GetBytes(_options.Label);
        if (label.Length > MaximumLabelLength)
        {
            throw new ArgumentException($"The label has {label.Length} bytes; the maximum is {MaximumLabelLength}.", nameof(options));
        }

        _layers = new LayerSettings { Label = label, Keyring = _options.Keyring };
        _codec = new StreamCodec(_options.Timeout, _options.TimeProvider, _layers, new StreamMemoryBudget(new GossipLimits().MaximumStreamMemory));
    }

    /// <summary>Reads the members that one node knows.</summary>
    /// <param name="address">
    /// The node, in any form that <see cref="Cluster.JoinAsync"/> accepts. The default port is 7946. If a name has several addresses, the first
    /// one that answers is used. A node name in front of the address is ignored.
    /// </param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>
    /// The members in any state, in the node's order. The protocol does not tell since when a member is in its state, so
    /// <see cref="Member.StateChangedAt"/> is the time of the read.
    /// </returns>
    /// <exception cref="FormatException">The address is malformed.</exception>
    /// <exception cref="TransportException">
    /// The node does not exist, does not answer, or has another key or label. The message gives the address and the reason. While a node
    /// has <see cref="GossipOptions.VerifyIncoming"/> and <see cref="GossipOptions.VerifyOutgoing"/> off, a reader needs no key for it.
    /// </exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<IReadOnlyList<Member>> ReadAsync(string address, CancellationToken cancellationToken = default) =>
        CallerBoundary.Default.CallAsync(() => ReadMembersAsync(address, cancellationToken));

    private async Task<IReadOnlyList<Member>> ReadMembersAsync(string address, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(address);
        ResolvedSeed seed = await _resolver.ResolveAsync(SeedAddress.Parse(address, GossipOptions.DefaultPort), cancellationToken);
        TransportException? failure = null;
        foreach (SeedTarget target in seed.Targets.OrderBy(target => target.Stage))
        {
            try
            {
                return MembersOf(await ExchangeAsync(target.Address.EndPoint, cancellationToken));
            }
            catch (Exception exception)
            {
                cancellationToken.ThrowIfCancellationRequested();
                failure = Explain(target.Address.EndPoint, exception);
            }
        }

        throw failure!;
    }

    /// <summary>Pings a member with one packet.</summary>
    /// <param name="member">The member, as <see cref="ReadAsync"/> returned it. If the address has a name, only a node with that name answers.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>The round-trip time.</returns>
    /// <remarks>
    /// An answer also carries news of the node, which sends each piece of news only a few times. So do not ping a member of a foreign cluster
    /// more than once in a few seconds.
    /// </remarks>
    /// <exception cref="NoAnswerException">No answer came within <see cref="ClusterReaderOptions.Timeout"/>, or the packet could not be sent.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<TimeSpan> PingAsync(NodeAddress member, CancellationToken cancellationToken = default) =>
        CallerBoundary.Default.CallAsync(() => MeasureAsync(member, cancellationToken));

    private async Task<TimeSpan> MeasureAsync(NodeAddress member, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(member.EndPoint);
        IPEndPoint endPoint = NetworkAddresses.Canonical(member.EndPoint);
        using var deadline = new Deadline(_options.Timeout, _options.TimeProvider, cancellationToken);
        try
        {
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            uint number = BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));
            byte[] ping = WritePing(number, member.Name ?? "");
            long sent = _options.TimeProvider.GetTimestamp();
            await socket.SendToAsync(ping, SocketFlags.None, endPoint, deadline.Token);
            return _options.TimeProvider.GetElapsedTime(sent, await ReceiveAckAsync(socket, number, deadline.Token));
        }
        catch (Exception exception) when (exception is OperationCanceledException or SocketException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new NoAnswerException(member, _options.Timeout);
        }
    }

    private async Task<PushPullState> ExchangeAsync(IPEndPoint endPoint, CancellationToken cancellationToken)
    {
        using var client = new TcpClient(endPoint.AddressFamily) { NoDelay = true };
        await ConnectAsync(client, endPoint, cancellationToken);
        NetworkStream stream = client.GetStream();
        using MessageStreamReader reader = _codec.Reader(stream, StreamRole.Dialler);
        return await MemberPull.AskAsync(stream, reader, _codec, cancellationToken);
    }

    private async Task ConnectAsync(TcpClient client, IPEndPoint endPoint, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_options.Timeout, _options.TimeProvider, cancellationToken);
        try
        {
            await client.ConnectAsync(endPoint, deadline.Token);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new TimeoutException($"it did not accept a connection within {_options.Timeout.TotalSeconds} s.");
        }
    }

    /// <summary>A member without a name or an address is left out, as nodes do.</summary>
    private List<Member> MembersOf(PushPullState state)
    {
        DateTimeOffset now = _options.TimeProvider.GetUtcNow();
        var members = new List<Member>();
        foreach (PushPullNode node in state.Nodes)
        {
            if (!node.Name.IsEmpty && NetworkAddresses.FromWire(node.Address, node.Port) is { } endPoint)
            {
                members.Add(new Member(
                    Encoding.UTF8.GetString(node.Name), endPoint, node.Metadata.ToArray(), node.Versions ?? default, node.Incarnation, node.State)
                {
                    StateChangedAt = now,
                    Run = node.Run,
                });
            }
        }

        return members;
    }

    /// <summary>Says what is wrong in terms of the options. Nodes tell strangers little, so it is not always certain.</summary>
    private TransportException Explain(IPEndPoint endPoint, Exception exception)
    {
        bool hasKey = _options.Keyring is not null;
        string reason = exception switch
        {
            WireException { Fault: WireFault.WrongKey } when !hasKey => "it encrypts, and no key was given.",
            WireException { Fault: WireFault.WrongKey } => $"it does not use the given key{(_options.Label.Length == 0 ? "" : " or cluster name")}. {exception.Message}",
            WireException { Fault: WireFault.Silence } =>
                $"it closed the connection without an answer. Most likely its key or its cluster name (label) differs: it was asked with {(hasKey ? "a key" : "no key")} "
                + $"and {(_options.Label.Length == 0 ? "no cluster name" : $"the cluster name '{SettingText.Show(_options.Label)}'")}. Its log says which of them differs.",
            WireException { Fault: WireFault.NotSpoken } => $"something else seems to listen there. {exception.Message}",
            SocketException socket => $"{new SocketException(socket.ErrorCode).Message.TrimEnd('.')}.", // without the address
            _ => exception.Message,
        };
        return new TransportException($"Cannot read the members from {endPoint}: {reason}", exception)
        {
            IsConnectionRefused = exception is SocketException { SocketErrorCode: SocketError.ConnectionRefused },
        };
    }

    private byte[] WritePing(uint number, string name)
    {
        var message = new ArrayBufferWriter<byte>();
        PingMessage.Write(message, number, name);
        var packet = new PacketWriter(PingSize, _layers);
        packet.Begin(PingSize);
        packet.TryAdd(message.WrittenSpan);
        return packet.Finish(default).ToArray();
    }

    /// <summary>Waits for the ack. The number is random, so only a node that has seen the ping can answer it, from any of its addresses.</summary>
    /// <returns>The timestamp of its arrival.</returns>
    private async Task<long> ReceiveAckAsync(Socket socket, uint number, CancellationToken cancellationToken)
    {
        var reader = new PacketReader(_layers);
        var acks = new AckHandler(number);
        byte[] buffer = new byte[WireLimits.MaximumPacketLength];
        var anyone = new IPEndPoint(socket.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0);
        while (true)
        {
            SocketReceiveFromResult packet = await socket.ReceiveFromAsync(buffer, SocketFlags.None, anyone, cancellationToken);
            long received = _options.TimeProvider.GetTimestamp();
            reader.Read(buffer.AsMemory(0, packet.ReceivedBytes), acks);
            if (acks.HasCome)
            {
                return received;
            }
        }
    }

    /// <summary>Waits for one ack. The news beside it is ignored.</summary>
    private sealed class AckHandler(uint number) : IMessageHandler
    {
        public bool HasCome { get; private set; }

        public void Handle(MessageType type, ReadOnlyMemory<byte> body) =>
            HasCome |= type == MessageType.Ack && AckMessage.TryRead(body, out AckMessage ack) && ack.SequenceNumber == number;

        public void Drop(DropReason reason, int count = 1)
        {
        }
    }
}

/// <summary>The options of a <see cref="ClusterReader"/>.</summary>
public sealed record ClusterReaderOptions
{
    /// <summary>The keys of the cluster. <see langword="null"/> by default: the cluster does not encrypt.</summary>
    public Keyring? Keyring { get; init; }

    /// <summary>The label of the cluster, at most 255 bytes of UTF-8. Empty by default: the cluster has none.</summary>
    public string Label { get; init; } = "";

    /// <summary>
    /// How long to wait for a connection, for the first bytes of an answer, and for each further 64 KiB. An answer may take six times as long
    /// in total. 5 s. More than zero, at most one day.
    /// </summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The clock for time limits and round trips.</summary>
    public TimeProvider TimeProvider { get; init; } = TimeProvider.System;
}
