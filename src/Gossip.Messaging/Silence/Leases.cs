using System.Buffers.Binary;
using Gossip.Hosting.Registry;
using Gossip.Messaging.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Messaging.Silence;

/// <summary>
/// Keeps the <see cref="Contact"/> of each peer that shares a <see cref="Quorum"/> with this process: asks for leases, grants them, and decides which are
/// paused or gone. Costs nothing before the first quorum. Holds the lock of all of them, under which no user is called.
/// </summary>
internal sealed class Leases(MessengerContext context, Peers peers, Mesh mesh) : IExchange
{
    private const int HeaderLength = 1 + sizeof(long);

    /// <summary>The most groups that a peer may tell of.</summary>
    private const int MostGroups = 4096;

    private readonly Lock _gate = new();
    private readonly RunningClock _clock = new(context.Time);
    private readonly Signal _isNeeded = new();
    private readonly List<Connection> _connections = [];

    /// <summary>Replaced, never changed.</summary>
    private volatile Quorum[] _quorums = [];

    private enum Operation : byte
    {
        Question = 1,
        Answer = 2,
        Standing = 3,
    }

    public (long Birth, ulong Instance) Self { get; private set; } = (context.Time.GetUtcNow().UtcTicks, context.Instance);

    public SilenceLog Log => context.SilenceLog;

    /// <inheritdoc cref="MessengerOptions.ServeWhenCutOff"/>
    public bool GoesOnAlone => context.Options.ServeWhenCutOff;

    /// <inheritdoc cref="IRunningInstances.IsListed"/>
    public bool IsListed => Registry?.IsListed ?? true;

    /// <summary>The connections whose peers read standings.</summary>
    public IReadOnlyList<Connection> Connections => _connections;

    private IRunningInstances? Registry => context.Options.Registry;

    public static byte[] Write(ulong group, Standing standing)
    {
        byte[] message = Write(Operation.Standing, (long)group, standing.Length);
        standing.Write(message.AsSpan(HeaderLength));
        return message;
    }

    /// <inheritdoc cref="RunningClock.Read"/>
    public long Read() => _clock.Read();

    /// <summary>Says which members a new instance has to meet before it knows which may be running.</summary>
    public string? FindUnmet() =>
        context.HasNode && mesh.FindUnmet() is [_, ..] names ? $"This instance is new, and waits for a link with {string.Join(", ", names)}." : null;

    /// <inheritdoc cref="IRunningInstances.NotReadyReason"/>
    public string? FindUnregistered() => GoesOnAlone ? null : Registry?.NotReadyReason;

    /// <inheritdoc cref="MessengerContext.TellGoneOn"/>
    public void TellGoneOn(string what, List<string> without) => context.TellGoneOn(what, without);

    public void Open(Quorum quorum)
    {
        Change(quorum, () =>
        {
            _quorums = [.. _quorums.Append(quorum).Distinct()];
            foreach (Peer peer in _connections.Select(connection => connection.Peer).Where(peer => peer.Contact.Standings.ContainsKey(quorum.Key) && !quorum.Includes(peer)))
            {
                peer.Contact.Hear(_clock.Awake);
                quorum.Hear(peer, peer.Contact.Standings[quorum.Key]);
                Ask(peer);
            }
        });
        _isNeeded.Set();
    }

    /// <summary>Makes a change for the user of a quorum, who looks at the verdict afterwards.</summary>
    public void Change(Quorum quorum, Action change)
    {
        lock (_gate)
        {
            Advance();
            change();
            quorum.Update(_clock);
        }
    }

    /// <summary>Makes a change that may concern all quorums.</summary>
    /// <param name="change">Gets the clock, and returns whether they have to look again.</param>
    /// <param name="group">The only one that it concerns, if that is so.</param>
    public void Change(Func<RunningClock, bool> change, ulong? group = null)
    {
        Quorum[] concerned;
        lock (_gate)
        {
            bool wasPaused = Advance();
            if (!change(_clock) && !wasPaused)
            {
                return;
            }

            concerned = group is null || wasPaused ? _quorums : Array.FindAll(_quorums, quorum => quorum.Key == group);
            Array.ForEach(concerned, quorum => quorum.Update(_clock));
        }

        Array.ForEach(concerned, quorum => quorum.Changed());
    }

    /// <summary>This node has left the cluster. It is about to end, so it counts as younger than all that stay, and they do not need it for a tie.</summary>
    public void Drain() => Change(_ =>
    {
        Self = (Self.Birth | (1L << 62), Self.Instance);
        return true;
    });

    /// <summary>Beats, from the first quorum on.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (_quorums.Length == 0)
        {
            await _isNeeded.WaitAsync(cancellationToken);
        }

        context.LeaveThreadPool();
        var knocker = new Knocker(context, mesh, this);
        while (true)
        {
            Change(_ => Beat(knocker));
            await context.Node.Timers.DelayAsync(TimeSpan.FromTicks(Contact.Beat), cancellationToken);
        }
    }

    public void Linked(Connection connection) => Change(clock =>
    {
        if (connection.Abilities.HasFlag(Abilities.Leases))
        {
            _connections.Add(connection);
            connection.Peer.Contact.Hear(clock.Awake);
            connection.Peer.Contact.Asked = 0;
            Array.ForEach(_quorums, quorum => quorum.Linked(connection));
        }

        return true;
    });

    public void Lost(Connection connection) => Change(clock =>
    {
        connection.Peer.Contact.Lost = clock.Now;
        return _connections.Remove(connection);
    });

    public void Ended(Peer peer) => Change(_ => true);

    public void Receive(Connection connection, ReadOnlySpan<byte> message)
    {
        if (message.Length < HeaderLength)
        {
            throw new WireException("A message about leases is too short.");
        }

        var operation = (Operation)message[0];
        long number = BinaryPrimitives.ReadInt64LittleEndian(message[1..]);
        Standing? standing = operation == Operation.Standing ? Standing.Read(message[HeaderLength..]) : null;
        Change(_ => connection.Peer.Connection == connection && Receive(connection, operation, number, standing), standing is null ? null : (ulong)number);
    }

    private static byte[] Write(Operation operation, long number, int more = 0)
    {
        byte[] message = new byte[HeaderLength + more];
        message[0] = (byte)operation;
        BinaryPrimitives.WriteInt64LittleEndian(message.AsSpan(1), number);
        return message;
    }

    /// <returns>Whether more has changed than the end of a lease, which the next beat takes in.</returns>
    private bool Receive(Connection connection, Operation operation, long number, Standing? standing)
    {
        (Peer peer, Contact contact, long now) = (connection.Peer, connection.Peer.Contact, _clock.Now);
        bool wasLasting = contact.IsInTouch(_clock.RunsUntil);
        contact.Hear(_clock.Awake);
        if (operation == Operation.Question)
        {
            contact.GrantedUntil = now + Contact.Lease;
            connection.Reply(ExchangeKind.Leases, Write(Operation.Answer, number));
        }
        else if (operation == Operation.Answer && number >= _clock.Resumed && number <= now)
        {
            contact.HeldUntil = Math.Max(contact.HeldUntil, number + Contact.Lease);
        }
        else if (standing is not null)
        {
            peer.Birth = standing.Birth;
            contact.Standings[(ulong)number] = contact.Standings.Count < MostGroups ? standing : throw new WireException("A member tells of too many groups.");
            Array.Find(_quorums, quorum => quorum.Key == (ulong)number)?.Hear(peer, standing);
        }

        if (contact.HeldUntil <= now && IsShared(peer))
        {
            Ask(peer);
        }

        return standing is not null || !wasLasting;
    }

    /// <summary>After a pause, anything can run before the next beat. So every call begins with this.</summary>
    /// <returns>Whether this process was paused.</returns>
    private bool Advance()
    {
        if (_clock.Advance() is not { } since)
        {
            return false;
        }

        Array.ForEach(_quorums, quorum => quorum.Paused(since, _clock.Now));
        foreach (Peer peer in peers.All)
        {
            peer.Contact.HeldUntil = Math.Min(peer.Contact.HeldUntil, since);
        }

        return true;
    }

    private bool Beat(Knocker knocker)
    {
        foreach (Peer peer in _quorums.SelectMany(quorum => quorum.Peers).Distinct().ToArray())
        {
            Contact contact = peer.Contact;
            if (peer.Connection is { } connection && connection.LastHeard != contact.LastArrival)
            {
                contact.LastArrival = connection.LastHeard;
                contact.Hear(_clock.Awake);
            }

            Ask(peer);
            long silence = _clock.Awake - contact.Heard;
            if (silence >= Contact.Patience && !MayBeRunning(peer))
            {
                Array.ForEach(_quorums, quorum => quorum.GiveUp(peer));
                contact.IsGone = true;
            }
            else if (silence >= Contact.Beat && contact.HeldUntil < _clock.RunsUntil && !contact.IsKnockedAt && peer.End is null or PeerEnd.OutOfReach)
            {
                knocker.Start(peer, _clock);
            }
        }

        Array.ForEach(_quorums, quorum => quorum.Forget(peers.All));
        return true;
    }

    private bool IsShared(Peer peer) => Array.Exists(_quorums, quorum => quorum.Includes(peer));

    private void Ask(Peer peer)
    {
        // A beat may come a little early.
        if (peer.Connection is { } connection && _clock.Now - peer.Contact.Asked > 3 * Contact.Beat / 2 && _connections.Contains(connection))
        {
            peer.Contact.Asked = _clock.Now;
            connection.Send(ExchangeKind.Leases, Write(Operation.Question, _clock.Now));
        }
    }

    /// <summary>The entry with a peer's name may be that of a later process.</summary>
    private bool MayBeRunning(Peer peer) =>
        !GoesOnAlone && Registry is { } registry && (peers.FindConnection(peer.Member.Name)?.Peer ?? peer) == peer && registry.MayBeRunning(peer.Member.Name);
}
