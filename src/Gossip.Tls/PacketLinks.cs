using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;

namespace Gossip.Transports.Tls;

/// <summary>
/// The packet connections with all peers. A connection is opened when the first packet is sent, kept while it is used, and replaced when it is
/// old. Their number is limited. Connections that peers opened also carry packets to them.
/// </summary>
internal sealed class PacketLinks
{
    /// <summary>
    /// Maximum number of connections with one peer, so that one member cannot evict all others. Peers are identified by the name in their
    /// certificate, ignoring case. There are two connections if both sides connect at the same time.
    /// </summary>
    private const int MaximumLinksOfOnePeer = 4;

    private const string MadeRoom = "it made room for another connection";

    /// <summary>The interval at which all links are checked.</summary>
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);

    private readonly TlsTransportOptions _options;
    private readonly TransportQueues _received;
    private readonly TlsReports _reports;
    private readonly ILogger _logger;
    private readonly RunningTasks _tasks;
    private readonly Func<NodeAddress, CancellationToken, Task<TlsPeerConnection>> _dial;

    /// <summary>
    /// The links by the address that packets are sent to, with the node's name, and without it if the sender does not know the name.
    /// </summary>
    private readonly ConcurrentDictionary<NodeAddress, PacketLink> _byAddress = new();

    private readonly Lock _gate = new();

    /// <summary>All links that still have a connection, including ended ones.</summary>
    private readonly HashSet<PacketLink> _links = [];
    private bool _isClosed;

    /// <param name="options">The options.</param>
    /// <param name="received">The queues for received packets.</param>
    /// <param name="reports">The reports of failures.</param>
    /// <param name="logger">The logger.</param>
    /// <param name="tasks">The tasks in which the links run.</param>
    /// <param name="dial">Opens a packet connection to a node.</param>
    public PacketLinks(
        TlsTransportOptions options,
        TransportQueues received,
        TlsReports reports,
        ILogger logger,
        RunningTasks tasks,
        Func<NodeAddress, CancellationToken, Task<TlsPeerConnection>> dial)
    {
        _options = options;
        _received = received;
        _reports = reports;
        _logger = logger;
        _tasks = tasks;
        _dial = dial;
        reports.Metrics.Observe(() => Snapshot().Count(link => link.State == PacketLinkState.Open), () => Snapshot().Sum(link => link.QueuedCount));
    }

    /// <summary>Queues a packet on the link to its destination. Opens the link if there is none.</summary>
    /// <param name="payload">The packet.</param>
    /// <param name="destination">The destination, in canonical form.</param>
    /// <returns>Whether the packet was queued.</returns>
    public bool TrySend(ReadOnlySpan<byte> payload, in NodeAddress destination)
    {
        if (!_byAddress.TryGetValue(destination, out PacketLink? link) || link.State == PacketLinkState.Ended)
        {
            link = FindOrDial(destination);
        }

        if (link is { State: not PacketLinkState.Failed })
        {
            return link.TryEnqueue(payload);
        }

        _reports.Metrics.Dropped(link is null ? "too_many_links" : "unreachable");
        return false;
    }

    /// <summary>Sends and receives packets over a connection that another node opened, until it ends.</summary>
    public async Task ServeAsync(TlsPeerConnection connection, IPAddress source)
    {
        var link = new PacketLink(_options, _reports.Metrics, new IPEndPoint(source, connection.Port), isDialled: false);
        link.Open(connection);
        if (!TryKeep(link))
        {
            connection.Stream.Reset();
            await connection.Stream.DisposeAsync();
            return;
        }

        await RunAsync(link);
    }

    /// <summary>Ends links that are old, idle, dead or stuck, until this transport stops.</summary>
    public async Task TendAsync(CancellationToken stopping)
    {
        using var rounds = new PeriodicTimer(Round, _options.TimeProvider);
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await rounds.WaitForNextTickAsync(stopping);
                Array.ForEach(Snapshot(), Tend);
            }
            catch (Exception exception)
            {
                if (!stopping.IsCancellationRequested)
                {
                    _reports.Unexpected(exception);
                }
            }
        }
    }

    /// <summary>Closes all links, and opens no more.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        Array.ForEach(Snapshot(), link => link.Abort("this node is shutting down"));
    }

    private void Tend(PacketLink link)
    {
        if (link.State == PacketLinkState.Failed)
        {
            if (_options.TimeProvider.GetElapsedTime(link.LastUsed) >= _options.RetryDelay)
            {
                Forget(link);
            }
        }
        else if (link.IsStuck)
        {
            link.Abort("it does not read its packets");
        }
        else if (link.State == PacketLinkState.Open && link.IsSilent())
        {
            link.Abort("it no longer answers");
        }
        else if (link.State == PacketLinkState.Open && link.ReasonToEnd() is { } reason)
        {
            link.End(reason);
        }
    }

    private PacketLink? FindOrDial(NodeAddress destination)
    {
        PacketLink? evicted;
        PacketLink link;
        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }

            if (_byAddress.TryGetValue(destination, out PacketLink? known) && known.State != PacketLinkState.Ended)
            {
                return known;
            }

            // The key is a copy, because endpoints are mutable.
            destination = destination with { EndPoint = new IPEndPoint(destination.EndPoint.Address, destination.EndPoint.Port) };
            if (_links.FirstOrDefault(link => link.State == PacketLinkState.Open && Leads(link, destination)) is { } open)
            {
                _byAddress[destination] = open;
                return open;
            }

            if (!TryMakeRoom(destination.Name, out evicted))
            {
                return null;
            }

            link = new PacketLink(_options, _reports.Metrics, destination.EndPoint, isDialled: true);
            _links.Add(link);
            _byAddress[destination] = link;
            _tasks.Start(() => DialAsync(link, destination));
        }

        evicted?.Abort(MadeRoom);
        return link;
    }

    private static bool Leads(PacketLink link, in NodeAddress destination) =>
        link.EndPoint.Equals(destination.EndPoint) && (destination.Name.Length == 0 || destination.Name == link.NodeName);

    /// <summary>Keeps a link that a peer opened. It is also used to send packets to the peer, unless there is another link.</summary>
    private bool TryKeep(PacketLink link)
    {
        PacketLink? evicted;
        lock (_gate)
        {
            if (_isClosed || !TryMakeRoom(link.NodeName, out evicted))
            {
                return false;
            }

            _links.Add(link);
            UseFor(new NodeAddress(link.NodeName, link.EndPoint), link);
            UseFor(new NodeAddress("", link.EndPoint), link);
        }

        evicted?.Abort(MadeRoom);
        return true;
    }

    private void UseFor(in NodeAddress address, PacketLink link)
    {
        if (!_byAddress.TryGetValue(address, out PacketLink? other) || other.State is PacketLinkState.Failed or PacketLinkState.Ended)
        {
            _byAddress[address] = link;
        }
    }

    /// <summary>Makes room for a link with a peer. If the peer has too many links, one of its own is evicted.</summary>
    /// <param name="nodeName">The peer's name, or empty if unknown.</param>
    /// <param name="evicted">The link to evict, if any. The caller must abort it outside the lock.</param>
    private bool TryMakeRoom(string nodeName, out PacketLink? evicted)
    {
        PacketLink[] ofPeer = nodeName.Length > 0 ? [.. _links.Where(link => string.Equals(link.NodeName, nodeName, StringComparison.OrdinalIgnoreCase))] : [];
        evicted = null;
        if (ofPeer.Length < MaximumLinksOfOnePeer && _links.Count < _options.MaximumLinks)
        {
            return true;
        }

        // Links that have ended are evicted first, then the one used least recently.
        evicted = (ofPeer.Length < MaximumLinksOfOnePeer ? _links : ofPeer.AsEnumerable())
            .Where(link => link.State != PacketLinkState.Connecting)
            .MinBy(link => (link.State != PacketLinkState.Ended, link.LastUsed));
        return evicted is not null && Forget(evicted);
    }

    private async Task DialAsync(PacketLink link, NodeAddress destination)
    {
        try
        {
            link.Open(await _dial(destination, link.Over));
        }
        catch (Exception)
        {
            // The handshaker has reported the failure.
            link.Fail("unreachable");
            return;
        }

        await RunAsync(link);
    }

    private async Task RunAsync(PacketLink link)
    {
        TlsLog.LinkOpened(_logger, link.IsDialled ? "to" : "from", link.EndPoint, link.NodeName);
        try
        {
            await link.RunAsync(_received);
        }
        finally
        {
            Forget(link);
        }

        TlsLog.LinkEnded(_logger, link.EndPoint, link.NodeName, link.EndReason);
    }

    private bool Forget(PacketLink link)
    {
        lock (_gate)
        {
            foreach (KeyValuePair<NodeAddress, PacketLink> entry in _byAddress.Where(entry => entry.Value == link))
            {
                _byAddress.TryRemove(entry);
            }

            return _links.Remove(link);
        }
    }

    private PacketLink[] Snapshot()
    {
        lock (_gate)
        {
            return [.. _links];
        }
    }
}
