using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Messaging.Majority;
using Gossip.Messaging.Maps;
using Gossip.Messaging.Starting;

namespace Gossip.Messaging.ConfirmedWrites;

/// <summary>
/// Keeps confirmed writes working with peers that run version 0.3, as during a rolling upgrade. That version has no quorum: a map's
/// synchronization requests serve as its leases, and it continues without a peer that is silent for 700 ms. Such a peer accepts no new
/// links while it shuts down, so a new instance waits until it has ended. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class LegacyPeers(MapState map, MapLinks links)
{
    private readonly List<LegacyPeer> _all = [];

    /// <summary>
    /// For each link, the ids of the instances that the peer's writes wait for, as it has reported them. A peer of a later version lists
    /// only instances of version 0.3. A new instance must be linked with all of them before it serves.
    /// </summary>
    private readonly Dictionary<Connection, ulong[]> _named = [];
    private (ulong[] Instances, MapLink[] Links) _sentNames = ([], []);
    private volatile Obstacle? _obstacle;
    private bool _isNew = true;
    private int _pauses;

    /// <summary>
    /// Why this copy may lack writes of the peers of version 0.3, and must not serve; <see langword="null"/> if it has all. Can be read
    /// from any thread.
    /// </summary>
    public Obstacle? Obstacle => _obstacle;

    /// <summary>
    /// Whether this copy has never served, and gets entries from peers of version 0.3. Those do not report their memory limit, so the map
    /// may be larger than this instance's own limit allows.
    /// </summary>
    public bool AreLoadSource => _isNew && _all.Count > 0;

    /// <summary>
    /// Starts tracking a peer that may share this map, if it runs version 0.3 and is not tracked yet. A copy that has never served must
    /// fetch its entries first.
    /// </summary>
    public void Meet(Connection connection)
    {
        bool isFormer = connection.Abilities.HasFlag(Abilities.Expiry) && !connection.Abilities.HasFlag(Abilities.Leases);
        if (isFormer && !_all.Exists(known => known.Peer == connection.Peer))
        {
            _all.Add(new LegacyPeer(connection.Peer) { IsNeeded = _isNew });
        }
    }

    /// <summary>
    /// Handles the reply of a peer of version 0.3 that it does not take part in this map yet. The open request is dropped, and so is the
    /// peer, unless it holds a lease. It sends its own request when it takes part.
    /// </summary>
    public void Dismiss(Connection connection)
    {
        if (_all.Exists(legacy => legacy.Peer == connection.Peer))
        {
            links.Find(connection)?.Sync.ForgetRequest();
        }

        _all.RemoveAll(legacy => legacy.Peer == connection.Peer && !legacy.IsAwaited);
    }

    /// <summary>
    /// Notes that this copy was discarded, so it must fetch the entries of every peer of version 0.3 again before it serves.
    /// </summary>
    public void Restart() => _all.ForEach(legacy => legacy.IsNeeded = true);

    public void Lost(Connection connection) => _named.Remove(connection);

    public void ReceiveNames(Connection connection, ref MapReader reader)
    {
        ulong[] instances = _named[connection] = new ulong[reader.ReadCount(sizeof(ulong))];
        for (int i = 0; i < instances.Length; i++)
        {
            instances[i] = reader.ReadUInt64();
        }
    }

    /// <summary>
    /// Returns whether every peer of version 0.3 that holds a lease from this instance has acknowledged the local writes up to a sequence
    /// number (a value of <see cref="MapContents.Offers"/>).
    /// </summary>
    public bool HaveAcknowledged(long sequence)
    {
        foreach (LegacyPeer legacy in _all)
        {
            if (legacy.IsAwaited && legacy.Link?.Sync.HasAcknowledged(sequence) != true)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Sends the synchronization requests and responses that are due to the peers of version 0.3, drops those that are gone, and updates
    /// <see cref="Obstacle"/>.
    /// </summary>
    /// <returns>Whether there is such a peer, which would continue without this instance if that paused.</returns>
    public bool Advance(QuorumVerdict verdict, bool isStarted, MapLoading loading)
    {
        map.AssertLocked();
        bool hasNone = _all.Count == 0 && _sentNames.Instances.Length == 0;
        if (hasNone && !_isNew)
        {
            _obstacle = null;
            _pauses = verdict.Pauses;
            return false;
        }

        _all.RemoveAll(legacy => !Follow(legacy, verdict));
        _pauses = verdict.Pauses;
        foreach (LegacyPeer legacy in _all)
        {
            if (isStarted && legacy.Link is { } link)
            {
                Synchronize(legacy, link, verdict, loading);
            }
        }

        SendNames();
        _obstacle = ServiceRule.Decide(Observe());
        _isNew &= _obstacle is not null || verdict.Obstacle is not null;
        return _all.Count > 0;
    }

    private LegacyFacts Observe() => new(
        NeededPeer: _all.Find(legacy => legacy.IsNeeded)?.Peer.Member.Name,
        IsNew: _isNew,
        HasUnlinked: _named.Values.SelectMany(names => names).Any(IsUnlinked));

    private bool IsUnlinked(ulong instance) =>
        instance != map.Self && !Array.Exists(links.All, link => link.Connection.Instance == instance);

    /// <returns>Whether the member is still expected.</returns>
    private bool Follow(LegacyPeer legacy, QuorumVerdict verdict)
    {
        Connection? connection = legacy.Peer.Connection;
        legacy.Link = connection is null ? null : links.Find(connection);
        bool hasSent = connection is not null && connection.LastHeard != legacy.LastArrival;
        if (legacy.Heard is null || hasSent)
        {
            legacy.Heard = verdict.Awake;
            legacy.LastArrival = connection?.LastHeard ?? 0;
        }

        if (verdict.Pauses != _pauses)
        {
            legacy.Generation++;
            legacy.IsNeeded = true;
        }

        bool isSilent = verdict.Awake - legacy.Heard >= (legacy.IsNeeded ? Contact.GiveUpTime : Contact.Lease);
        if (isSilent && legacy.IsAwaited)
        {
            legacy.Generation++;
            legacy.IsAwaited = false;
        }

        bool isGone = isSilent && connection is null;
        return legacy.Peer.End is null && !isGone;
    }

    private void Synchronize(LegacyPeer legacy, MapLink link, QuorumVerdict verdict, MapLoading loading)
    {
        LinkSync sync = link.Sync;
        legacy.IsAwaited |= sync.RespondIfDue(isCurrent: verdict.Obstacle is null && _obstacle is null);
        legacy.IsNeeded &= sync.AnsweredGeneration != legacy.Generation;
        bool waitsForLoad = !legacy.IsAwaited && loading.Holds(link);
        if (verdict.Awake - legacy.Asked > Contact.Beat && !waitsForLoad)
        {
            legacy.Asked = verdict.Awake;
            sync.IsRequestDue = true;
            sync.RequestIfDue(legacy.Generation, links);
        }
    }

    private void SendNames()
    {
        ulong[] instances = [.. _all.Where(legacy => legacy.IsAwaited).Select(legacy => legacy.Peer.Instance)];
        bool hasNewLinks = instances.Length > 0 && _sentNames.Links != links.All;
        if (hasNewLinks || !instances.AsSpan().SequenceEqual(_sentNames.Instances))
        {
            _sentNames = (instances, links.All);
            MapWriter message = MapWriter.Start(MapMessage.Partners, map.Name);
            message.Write(instances.Length);
            Array.ForEach(instances, message.Write);
            foreach (MapLink link in links.All.Where(link => link.Connection.Abilities.HasFlag(Abilities.Expiry)))
            {
                link.Send(message.Written);
            }
        }
    }

    /// <summary>
    /// The lease and synchronization state of one peer of version 0.3. Its times are values of <see cref="QuorumVerdict.Awake"/>, which
    /// exclude pauses of this process.
    /// </summary>
    private sealed class LegacyPeer(Peer peer)
    {
        public Peer Peer => peer;

        public MapLink? Link { get; set; }

        /// <summary>
        /// A counter that rises whenever the peer may have confirmed writes without this instance, as after a pause or a silence. Each rise
        /// demands a new comparison of the two copies.
        /// </summary>
        public int Generation { get; set; }

        /// <summary>
        /// Whether this copy may lack writes of the peer, and must not serve until the peer has answered a synchronization request of the
        /// present <see cref="Generation"/>.
        /// </summary>
        public bool IsNeeded { get; set; }

        /// <summary>
        /// Whether the peer may serve reads with a lease from this instance, so that local writes must wait for its acknowledgement.
        /// </summary>
        public bool IsAwaited { get; set; }

        public long Asked { get; set; }

        public long? Heard { get; set; }

        public long LastArrival { get; set; }
    }
}
