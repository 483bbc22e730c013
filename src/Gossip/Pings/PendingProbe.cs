using System.Net;
using System.Threading.Tasks.Sources;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Pings;

/// <summary>
/// A ping that waits for its answer. Its owner reuses it for the next ping, so waiting allocates nothing. The ack, the timeout and the shutdown
/// may come concurrently from different threads; the first one wins.
/// </summary>
internal sealed class PendingProbe : IValueTaskSource<bool>, IDisposable
{
    private readonly Lock _gate = new();
    private readonly TimeProvider _timeProvider;
    private readonly ITimer _timer;
    private ManualResetValueTaskSourceCore<bool> _source;
    private bool _waiting;
    private bool _acknowledged;
    private IPEndPoint? _acknowledgedBy;
    private bool _cancelled;
    private readonly List<IPEndPoint> _asked = [];
    private int _nacks;
    private bool _streamFailed;
    private int _relays;
    private bool _streamMustFail;
    private long _deadline;

    /// <param name="timeProvider">The clock.</param>
    /// <param name="continuesInline">
    /// Whether the owner continues on the thread that completes the wait, which saves waking a thread for each answer. Only for an owner that
    /// never blocks.
    /// </param>
    public PendingProbe(TimeProvider timeProvider, bool continuesInline = false)
    {
        _timeProvider = timeProvider;
        _source = new ManualResetValueTaskSourceCore<bool> { RunContinuationsAsynchronously = !continuesInline };
        _timer = timeProvider.CreateGuardedTimer(
            static probe => ((PendingProbe)probe!).TimeOut(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The sequence number that the answer must have.</summary>
    public uint SequenceNumber { get; private set; }

    /// <summary>The timestamp at which the ping got its sequence number.</summary>
    public long StartedTimestamp { get; private set; }

    /// <summary>The timestamp at which the ack arrived. Valid only once acknowledged.</summary>
    public long AcknowledgedTimestamp { get; private set; }

    /// <summary>The node that is pinged; <see langword="default"/> if it is not known.</summary>
    public NodeAddress Target { get; private set; }

    /// <summary>The instance in the ack, or 0 if it contains none. Valid only once acknowledged.</summary>
    public ulong Instance { get; private set; }

    /// <summary>The digest in the ack, if it contains one. Valid only once acknowledged.</summary>
    public uint? Digest { get; private set; }

    /// <summary>The answer to the ping's mask, if the ack contains one. Valid only once acknowledged.</summary>
    public MaskedDigest? Masked { get; private set; }

    /// <summary>Whether to keep the payload that the other node's application put into the ack.</summary>
    public bool KeepsPayload { get; init; }

    /// <summary>The payload that the other node's application put into the ack, if it is kept. Valid only once acknowledged.</summary>
    public byte[] Payload { get; private set; } = [];

    public bool IsAcknowledged
    {
        get
        {
            lock (_gate)
            {
                return _acknowledged;
            }
        }
    }

    /// <summary>Whether the ack came from this address: from the pinged node, not from a relay.</summary>
    public bool IsAcknowledgedBy(IPEndPoint endPoint)
    {
        lock (_gate)
        {
            return _acknowledged && endPoint.Equals(_acknowledgedBy);
        }
    }

    /// <summary>The number of relays that reported that they got no answer either.</summary>
    public int Nacks
    {
        get
        {
            lock (_gate)
            {
                return _nacks;
            }
        }
    }

    /// <summary>Whether one of them also reported that its own link with the node has just broken.</summary>
    public bool IsWitnessed { get; private set; }

    /// <summary>The address that the latest nack came from, if any.</summary>
    public IPEndPoint? NackedBy { get; private set; }

    /// <summary>Whether all relays, and the stream if it counts, have failed to get an answer. Read under the lock.</summary>
    private bool IsRefused => _relays > 0 && _nacks >= _relays && (_streamFailed || !_streamMustFail);

    public void Begin(uint sequenceNumber, NodeAddress target = default)
    {
        lock (_gate)
        {
            SequenceNumber = sequenceNumber;
            StartedTimestamp = _timeProvider.GetTimestamp();
            Target = target;
            _asked.Clear();
            _acknowledged = false;
            _nacks = 0;
            IsWitnessed = false;
            NackedBy = null;
            _streamFailed = false;
        }
    }

    /// <summary>Records that another member was asked to ping the target, and may answer for it.</summary>
    public void Ask(IPEndPoint relay)
    {
        lock (_gate)
        {
            _asked.Add(relay);
        }
    }

    /// <summary>Whether an answer from this address is expected.</summary>
    public bool MayAnswer(IPEndPoint source)
    {
        lock (_gate)
        {
            return Target.EndPoint is null || Target.EndPoint.Equals(source) || _asked.Contains(source);
        }
    }

    /// <summary>Waits for the ack. Only one wait at a time is possible.</summary>
    /// <param name="timeout">The maximum time to wait.</param>
    /// <param name="relays">The wait also ends once this many relays got no answer either. With 0 it does not.</param>
    /// <param name="andStream">Whether the ping over a stream must have failed too.</param>
    /// <returns>Whether the ack has arrived.</returns>
    public ValueTask<bool> WaitAsync(TimeSpan timeout, int relays = 0, bool andStream = false)
    {
        lock (_gate)
        {
            _relays = relays;
            _streamMustFail = andStream;
            if (_acknowledged || _cancelled || timeout <= TimeSpan.Zero || IsRefused)
            {
                return ValueTask.FromResult(_acknowledged);
            }

            _source.Reset();
            _waiting = true;
            _deadline = _timeProvider.After(_timeProvider.GetTimestamp(), timeout);
            _timer.Change(timeout, Timeout.InfiniteTimeSpan);
            return new ValueTask<bool>(this, _source.Version);
        }
    }

    /// <summary>Records the ack.</summary>
    /// <param name="sequenceNumber">The sequence number of the ack.</param>
    /// <param name="timestamp">The timestamp at which it arrived.</param>
    /// <param name="source">The address that it came from.</param>
    /// <param name="payload">The payload that the other node's application put into it.</param>
    /// <param name="instance">The instance of the answering node, or 0 if the ack contains none.</param>
    /// <param name="digest">The digest in the ack.</param>
    /// <param name="masked">The answer to the ping's mask.</param>
    public void Acknowledge(
        uint sequenceNumber, long timestamp, IPEndPoint? source = null, ReadOnlySpan<byte> payload = default, ulong instance = 0,
        uint? digest = null, MaskedDigest? masked = null)
    {
        lock (_gate)
        {
            if (SequenceNumber != sequenceNumber || _acknowledged)
            {
                return;
            }

            _acknowledged = true;
            AcknowledgedTimestamp = timestamp;
            _acknowledgedBy = source;
            (Instance, Digest) = (instance, digest);
            Masked = masked;
            Payload = KeepsPayload ? payload.ToArray() : [];
            if (!TryEndWait())
            {
                return;
            }
        }

        _source.SetResult(true);
    }

    public void Nack(uint sequenceNumber, bool isWitness = false, IPEndPoint? source = null)
    {
        lock (_gate)
        {
            if (SequenceNumber != sequenceNumber)
            {
                return;
            }

            _nacks++;
            IsWitnessed |= isWitness;
            NackedBy = source;
            if (!IsRefused || !TryEndWait())
            {
                return;
            }
        }

        _source.SetResult(false);
    }

    /// <summary>Records that the ping over a stream got no answer either.</summary>
    public void FailStream()
    {
        lock (_gate)
        {
            _streamFailed = true;
            if (!IsRefused || !TryEndWait())
            {
                return;
            }
        }

        _source.SetResult(false);
    }

    /// <summary>Ends this wait and all later ones immediately, because the node shuts down.</summary>
    public void Cancel()
    {
        lock (_gate)
        {
            _cancelled = true;
            if (!TryEndWait())
            {
                return;
            }
        }

        _source.SetResult(false);
    }

    public void Dispose() => _timer.Dispose();

    bool IValueTaskSource<bool>.GetResult(short token) => _source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<bool>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<bool>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    private void TimeOut()
    {
        lock (_gate)
        {
            // A timer may still fire after it was stopped. It must not end the next wait.
            TimeSpan rest = _timeProvider.GetElapsedTime(_timeProvider.GetTimestamp(), _deadline);
            if (_waiting && rest > TimeSpan.Zero)
            {
                _timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(rest.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
                return;
            }

            if (!TryEndWait())
            {
                return;
            }
        }

        _source.SetResult(false);
    }

    /// <summary>
    /// Ends the wait. Called under the lock. The caller then sets the result outside of the lock, since the owner may continue within that call.
    /// </summary>
    /// <returns>Whether a wait was in progress.</returns>
    private bool TryEndWait()
    {
        if (!_waiting)
        {
            return false;
        }

        _waiting = false;
        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        return true;
    }
}
