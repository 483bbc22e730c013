using System.IO.Hashing;
using System.Text;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Silence;

/// <summary>
/// The instances that share one thing, such as a map or a job. This instance may serve it only while it is in touch with most of them. Tells the others
/// how it stands, and its user the <see cref="Verdict"/>. Guarded by <see cref="Leases"/>, whose lock the calls of its user take.
/// </summary>
/// <param name="leases">The judge of silence.</param>
/// <param name="what">What is shared, such as "the map 'sessions'". Identifies the group.</param>
/// <param name="scope">The members that may take part.</param>
/// <param name="sharesData">Whether <see cref="CatchUp"/> and <see cref="Offer"/> are needed.</param>
internal sealed class Quorum(Leases leases, string what, MessageScope scope, bool sharesData)
{
    private readonly Electorate _electorate = new(leases.GoesOnAlone);

    /// <summary>The instances that were found gone while this one was not sure.</summary>
    private readonly List<string> _givenUp = [];
    private volatile Verdict _verdict = new() { Doubt = "This instance has not started." };
    private ReadOnlyMemory<byte> _told;
    private long? _wasSure;
    private bool _isStarted;
    private string? _withdrawal;

    public ulong Key { get; } = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(what));

    /// <inheritdoc cref="Standing.Capacity"/>
    public long Capacity { get; init; }

    /// <summary>Called after each beat and each change, without a lock, unless the user has made the change.</summary>
    public Action Changed { get; set; } = () => { };

    /// <summary>Tells people how long this instance has not been serving.</summary>
    public WaitReport Report { get; } = new(leases.Log, what);

    /// <summary>Can be read from any thread.</summary>
    public Verdict Verdict => _verdict;

    /// <summary>The time by the clock of the verdicts.</summary>
    public long Now => leases.Read();

    /// <summary>Sends this instance's standing, and takes in those that have arrived.</summary>
    public void Open() => leases.Open(this);

    /// <summary>This instance has loaded what it found, and takes part from now on.</summary>
    public void Start() => leases.Change(this, () => _isStarted = true);

    /// <summary>This instance will never serve again, so the others need not count it.</summary>
    public void Withdraw(string reason) => leases.Change(this, () => _withdrawal = reason);

    /// <summary>A comparison has ended that began in a term.</summary>
    public void CatchUp(Peer peer, int term) => leases.Change(this, () => Find(peer)?.CaughtUpTerm = term);

    /// <inheritdoc cref="Voter.Offer"/>
    public void Offer(Peer peer) => leases.Change(this, () => Find(peer)?.Offer());

    /// <summary>Returns once a standing that one peer has got is queued for all.</summary>
    public void WaitUntilTold() => leases.Change(this, () => { });

    /// <summary>The other instances that are not out.</summary>
    internal IEnumerable<Peer> Peers => _electorate.Voters.Where(voter => !voter.IsOut).Select(voter => voter.Peer);

    internal bool Includes(Peer peer) => Find(peer) is { IsOut: false };

    internal void Linked(Connection connection)
    {
        Find(connection.Peer)?.Relink();
        Tell(connection);
    }

    internal void Hear(Peer peer, Standing standing)
    {
        if (peer.IsIn(scope) && Find(peer) is null)
        {
            _electorate.Add(new Voter(peer, leases.Self.Instance, standing, sharesData));
        }

        Find(peer)?.Hear(standing);
    }

    internal void Paused(long since, long now) => _electorate.Paused(since, now);

    /// <summary>A peer is about to be found gone.</summary>
    internal void GiveUp(Peer peer)
    {
        if (_verdict.Doubt is not null && Includes(peer))
        {
            _givenUp.Add(peer.Member.Name);
        }
    }

    internal void Forget(IReadOnlyList<Peer> remembered) => _electorate.Forget(remembered);

    internal void Update(RunningClock clock)
    {
        (long now, _electorate.Self) = (clock.Now, leases.Self);
        _electorate.Voters.ForEach(voter => voter.Refresh(now, _isStarted && _withdrawal is null));
        Backing.Choose(_electorate.Voters, backsAll: leases.GoesOnAlone);
        _electorate.Listen(clock, leases.IsListed);
        string? unmet = _electorate.IsNew ? leases.FindUnmet() : null;
        string? unregistered = _electorate.IsNew ? leases.FindUnregistered() : null;
        string? doubt = _withdrawal ?? unmet ?? (_isStarted ? unregistered : "This instance is still loading what the others have.");
        long until = doubt is null ? _electorate.FindSureUntil(clock) : 0;
        if (until > now)
        {
            _electorate.Settle(now);
            _wasSure = now;
            leases.TellGoneOn(what, _givenUp);
            _givenUp.Clear();
        }

        _verdict = (sharesData ? _electorate.Describe(now) : new Verdict()) with
        {
            SureUntil = until,
            Doubt = until > now ? null : doubt ?? _electorate.Explain(now),
            AwaitsRegistry = doubt is not null && ReferenceEquals(doubt, unregistered),
            UnsureFor = now - (_wasSure ??= now),
            Awake = clock.Awake,
            RunsUntil = clock.RunsUntil,
            Pauses = clock.Pauses,
        };
        TellChange(now, isSure: until > now);
    }

    private Voter? Find(Peer peer) => _electorate.Find(peer.Instance) is { } voter && voter.Peer == peer ? voter : null;

    private void TellChange(long now, bool isSure)
    {
        OwnState state = (_isStarted ? OwnState.Started : 0) | (_electorate.IsVoting ? OwnState.Voting : 0) | (isSure ? OwnState.Sure : 0)
            | (_withdrawal is null ? 0 : OwnState.Withdrawn);
        Dictionary<ulong, (long, Regard)> others = [];
        foreach (Voter voter in _electorate.Voters.Where(voter => voter.RegardAt(now) != Regard.None))
        {
            others[voter.Peer.Instance] = (voter.Peer.Birth, voter.RegardAt(now));
        }

        byte[] message = Leases.Write(Key, new Standing(state, leases.Self.Birth, Capacity, others));
        if (!_told.Span.SequenceEqual(message))
        {
            _told = message;
            foreach (Connection connection in leases.Connections)
            {
                Tell(connection);
            }
        }
    }

    private void Tell(Connection connection)
    {
        if (connection.Peer.IsIn(scope))
        {
            connection.Send(ExchangeKind.Leases, _told);
        }
    }
}
