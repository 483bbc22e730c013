using Gossip.Messaging.Links;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Knows until when this copy has every confirmed write. That is while it has a lease from each partner that it is in step with. A partner is given up
/// after a silence that is longer than a lease, so it knows by its own clock that it is behind. Silence counts only while this process runs. Times are
/// a <see cref="MapClock.Age"/>. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapPartners(MapState map)
{
    /// <summary>How long an answer holds, from its question on.</summary>
    public const long Lease = 600 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long a copy that catches up waits for silent partners, if no other can vouch for it.</summary>
    public const long LongPatience = 10 * TimeSpan.TicksPerSecond;

    /// <summary>The silence after which a partner is given up.</summary>
    private const long Patience = 700 * TimeSpan.TicksPerMillisecond;

    /// <summary>After this long without a tick, partners may have given this member up.</summary>
    private const long Pause = 400 * TimeSpan.TicksPerMillisecond;

    /// <summary>After a pause of this length, the cluster may have declared this member failed, and gone on with members that it has never met.</summary>
    private const long LongPause = 3 * TimeSpan.TicksPerSecond;

    /// <summary>A late tick counts as no more than this.</summary>
    private const long LongestStep = 200 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long a partner without a connection is remembered.</summary>
    private const long Memory = TimeSpan.TicksPerMinute;

    private readonly List<MapPartner> _all = [];
    private long _sureUntil = map.Options.ConfirmWrites ? 0 : long.MaxValue;
    private long _ticked = map.Clock.Age;
    private bool _hasNoticedPause;
    private bool _isStranded;

    /// <summary>Until which <see cref="Awake"/> a copy that has no partner waits for one, because it knows of others.</summary>
    private long? _seeksUntil;

    public IReadOnlyList<MapPartner> All => _all;

    /// <summary>Announces that this copy is no longer behind.</summary>
    public Changes CaughtUp { get; } = new();

    /// <summary>Can be read from any thread.</summary>
    public long SureUntil => Volatile.Read(ref _sureUntil);

    /// <summary>For how many ticks this process has run, without its pauses.</summary>
    public long Awake { get; private set; }

    /// <summary>Counts the times at which this copy may have missed writes of a member that can no longer send them. Only a comparison settles that.</summary>
    public int Doubt { get; private set; } = 1;

    /// <summary>Whether this copy is new or was paused. It then needs a lease from every partner, also from those that it is not in step with.</summary>
    public bool IsCatchingUp { get; private set; } = true;

    /// <summary>Whether the first load is over, so that this member asks and answers.</summary>
    public bool TakesPart { get; set; }

    /// <summary>Whether the node has left the cluster, and gets no new links.</summary>
    public bool IsDraining { get; set; }

    /// <summary>Whether the others have to be told which partners this member is in step with.</summary>
    public bool HaveChanged { get; set; }

    public MapPartner? Find(Peer peer)
    {
        foreach (MapPartner partner in _all)
        {
            if (partner.Peer == peer)
            {
                return partner;
            }
        }

        return null;
    }

    /// <summary>A member may have the map, and has just been heard.</summary>
    public MapPartner Meet(Connection connection)
    {
        if (Find(connection.Peer) is not { } partner)
        {
            _all.Add(partner = new MapPartner(connection.Peer));
        }

        if (partner.Dialogue?.Connection != connection)
        {
            (partner.Dialogue, HaveChanged) = (new MapDialogue(connection), true);
        }

        (partner.Heard, partner.Silence, partner.IsGivenUp) = (map.Clock.Age, 0, false);
        return partner;
    }

    public void Lost(Connection connection)
    {
        if (Find(connection.Peer) is { } partner && partner.Dialogue?.Connection == connection)
        {
            partner.Dialogue = null;
        }
    }

    /// <summary>A member does not take part. It asks when it does.</summary>
    public void Dismiss(Peer peer) => _all.RemoveAll(partner => partner.Peer == peer && !partner.IsInStep);

    /// <summary>From now on, writes wait for the partner.</summary>
    public void Bind(MapPartner partner, long leaseUntil)
    {
        HaveChanged |= !partner.IsInStep;
        (partner.IsInStep, partner.LeaseUntil) = (true, Math.Max(partner.LeaseUntil, leaseUntil));
    }

    /// <summary>The process of a member has ended.</summary>
    public void Ended(Peer peer)
    {
        long now = map.Clock.Age;
        NoticePause(now);
        if (Find(peer) is { IsGivenUp: false } partner)
        {
            GiveUp(partner, now);
            if (!_all.Exists(other => other.IsInStep) && partner.Partners.Any(other => other != map.Self && !_all.Exists(known => known.Peer.Instance == other)))
            {
                // It was the only way to members that go on writing.
                CatchUp();
                _seeksUntil = Awake + LongPatience;
            }
        }
    }

    /// <summary>Counts the silence of each partner, and gives up those that were silent for too long.</summary>
    public void Tick()
    {
        long now = map.Clock.Age;
        NoticePause(now);
        long step = Math.Min(now - _ticked, LongestStep);
        (Awake, _ticked, _hasNoticedPause) = (Awake + step, now, false);
        bool isPatient = IsCatchingUp && !_all.Exists(partner => partner.IsWitness);
        foreach (MapPartner partner in _all)
        {
            if (partner.Dialogue is { } dialogue && map.Clock.AgeAt(dialogue.Connection.LastHeard) is var heard && heard > partner.Heard)
            {
                (partner.Heard, partner.Silence, partner.IsGivenUp) = (heard, 0, false);
            }

            partner.Silence += Math.Clamp(now - partner.Heard, 0, step);
            if (!partner.IsGivenUp && partner.Silence >= (isPatient ? LongPatience : Patience))
            {
                GiveUp(partner, now);
            }

            // This process runs, so the silence is the partner's, or a partition. Reads need not wait until it is given up.
            if (now < partner.LeaseUntil && partner.IsOverdue && !IsDraining)
            {
                partner.LeaseUntil = Math.Max(partner.LeaseUntil, now + Pause);
            }
        }

        _all.RemoveAll(partner => partner.Silence > Memory && partner.Peer.Connection is null && !IsDraining);
    }

    /// <summary>Works out <see cref="SureUntil"/>.</summary>
    public void Update(long now)
    {
        long until = long.MaxValue;
        foreach (MapPartner partner in _all)
        {
            until = IsNeeded(partner) ? Math.Min(until, partner.LeaseUntil) : until;
        }

        _isStranded = _isStranded || (IsDraining && IsStranded());
        if (!TakesPart || _isStranded || (until == long.MaxValue && Awake < _seeksUntil))
        {
            until = 0;
        }

        bool wasBehind = _sureUntil <= now;
        Volatile.Write(ref _sureUntil, until);
        if (until > now)
        {
            (IsCatchingUp, _seeksUntil) = (false, null);
            if (wasBehind)
            {
                CaughtUp.Announce();
            }
        }
    }

    /// <summary>Begins to catch up if the last tick was too long ago. After a pause, anything can run before the next tick.</summary>
    public void NoticePause(long now)
    {
        if (now - _ticked > Pause && !_hasNoticedPause)
        {
            _hasNoticedPause = true;
            _seeksUntil ??= now - _ticked > LongPause && _all.Exists(partner => partner.IsInStep) ? Awake + LongPatience : null;
            CatchUp();
        }
    }

    private bool IsNeeded(MapPartner partner) => partner.IsInStep || (IsCatchingUp && !partner.IsGivenUp);

    /// <summary>A member that has left hears of newer ones only through a partner that has not left. Without one, it is behind for good.</summary>
    private bool IsStranded() =>
        !_all.Exists(partner => partner is { IsInStep: true, Dialogue.Connection.HasLeft: false })
        && _all.SelectMany(partner => partner.Partners).Any(other =>
            other != map.Self && !_all.Exists(known => known.Peer.Instance == other && (known.IsInStep || known.Peer.End is PeerEnd.Goodbye or PeerEnd.Crashed)));

    private void CatchUp()
    {
        IsCatchingUp = true;
        _all.ForEach(partner => partner.IsWitness = false);
        RaiseDoubt(endsLeases: true);
    }

    private void GiveUp(MapPartner partner, long now)
    {
        if (IsNeeded(partner))
        {
            RaiseDoubt(endsLeases: partner.LeaseUntil <= now);
        }

        HaveChanged |= partner.IsInStep;
        (partner.IsGivenUp, partner.IsInStep, partner.LeaseUntil) = (true, false, 0);
    }

    private void RaiseDoubt(bool endsLeases)
    {
        Doubt++;
        _all.ForEach(partner => partner.LeaseUntil = endsLeases ? 0 : partner.LeaseUntil);
    }
}
