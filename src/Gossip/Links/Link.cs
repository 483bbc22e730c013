using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Scheduling;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Links;

/// <summary>
/// A lasting, ordered connection with another node. It reads and writes beside the strand, so its data never holds up the membership. The
/// node's own frames go before data that waits. Can be called from any thread.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The sources hold no resources once they are cancelled, which they are in the end.")]
internal class Link(FrameStream frames, LinkContext context) : IDataLink
{
    /// <summary>The maximum number of frames that wait. Only a member that sends without reading causes more, and its link ends.</summary>
    private const int MostWaiting = 1024;

    /// <summary>How long the other side has after the removal of a key to prove that it has the primary one.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    /// <summary>How often it is asked meanwhile. Another key may be removed while its answer is on the way.</summary>
    private static readonly TimeSpan BetweenRenewals = TimeSpan.FromSeconds(0.25);

    private readonly Channel<(Frame Frame, TaskCompletionSource? Written)> _waiting =
        Channel.CreateBounded<(Frame, TaskCompletionSource?)>(MostWaiting);

    private readonly Wakeup _wake = new(frames.Loop is { } loop ? loop.Post : null);
    private readonly CancellationTokenSource _aborted = context.Time.CreateTimeout(Timeout.InfiniteTimeSpan);
    private readonly CancellationTokenSource _closeWanted = new();
    private readonly CancellationTokenSource _ended = new();
    private ILinkProtocol? _protocol;
    private volatile bool _acceptsData;
    private volatile bool _hasDeclined;
    private volatile bool _isClosing;
    private volatile bool _isReleased;
    private volatile bool _isEndAnnounced;
    private volatile bool _hasEndedUnasked;
    private volatile bool _hasFailedHere;
    private volatile SocketError _hangUpError;
    private long _lastHeard = context.Time.GetTimestamp();

    /// <summary>The packets of a transport that has no datagrams. They take turns with data. Must be set before the link runs.</summary>
    public ILinkProtocol? Packets { get; set; }

    /// <summary>When the last frame arrived.</summary>
    public long LastHeard => Volatile.Read(ref _lastHeard);

    /// <inheritdoc cref="FrameStream.Written"/>
    public uint Written => frames.Written;

    /// <summary>Cancelled when the link has ended, and calls its protocols no more.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>When the link began.</summary>
    public long Began { get; } = context.Time.GetTimestamp();

    public bool IsOpen => !_closeWanted.IsCancellationRequested && !_aborted.IsCancellationRequested;

    /// <summary>Whether this side closes the link after <see cref="TryGiveNotice"/>.</summary>
    public bool IsReleased => _isReleased;

    /// <summary>Whether a key of the cluster was removed, and the link has not renewed its own keys yet.</summary>
    public bool IsOutdated => frames.KeyRemoved.IsCancellationRequested;

    /// <summary>Whether the link has ended although neither side announced that. The other process may have ended.</summary>
    public bool HasBroken { get; private set; }

    /// <summary>Like <see cref="HasBroken"/>, also after a goodbye, but only if the end came from the other side.</summary>
    public bool HasMemberHungUp => _hasEndedUnasked && !_hasFailedHere;

    /// <summary>
    /// The error of the socket with which <see cref="HasMemberHungUp"/>, if there was one. Not on every system does it prove that.
    /// </summary>
    public SocketError? HangUpError => _hangUpError == SocketError.Success ? null : _hangUpError;

    /// <summary>Whether the other side has sent its last frame.</summary>
    public bool HasMemberClosed { get; private set; }

    /// <summary>Whether the other side has said goodbye.</summary>
    public bool HasMemberLeft => _isEndAnnounced;

    /// <summary>Whether the other side has said that it has no protocol to attach. It may attach one later.</summary>
    public bool HasMemberDeclined => _hasDeclined;

    /// <summary>Whether the other side would say that.</summary>
    public virtual bool CanMemberDecline => true;

    /// <summary>What stands between its ends. Both see the same.</summary>
    public virtual Route Route => Route.Untold;

    /// <summary>Whether this node has opened it.</summary>
    public virtual bool IsDialled => false;

    /// <summary>Whether it still matters at which side the link ends.</summary>
    private bool IsWatched => IsOpen || (_isReleased && !_aborted.IsCancellationRequested);

    /// <summary>Queues a frame. Does nothing if the link has ended or sends its last frames.</summary>
    /// <param name="frame">The frame.</param>
    /// <param name="written">Completed when the frame has been written, or never will be.</param>
    public void Send(Frame frame, TaskCompletionSource? written = null)
    {
        if (!_waiting.Writer.TryWrite((frame, written)))
        {
            written?.TrySetResult();
            if (IsOpen)
            {
                Abort();
            }
        }

        _wake.Set();
    }

    /// <summary>Queues a frame that may be lost, unless many wait. So it never ends the link.</summary>
    /// <returns>Whether the frame was queued.</returns>
    public bool TrySend(Frame frame)
    {
        bool isQueued = _waiting.Reader.Count < MostWaiting / 4 && _waiting.Writer.TryWrite((frame, null));
        _wake.Set();
        return isQueued;
    }

    /// <summary>Carries a protocol until the link ends, as soon as the other side has attached it too. Only the first call counts.</summary>
    public void Attach(ILinkProtocol protocol)
    {
        if (Interlocked.CompareExchange(ref _protocol, protocol, null) is null)
        {
            Send(new Frame(FrameKind.Attached));
        }
    }

    /// <summary>Reports that the protocol has bytes to send.</summary>
    /// <param name="onThisThread">Whether an idle link may write them within this call. The caller must hold no lock of a protocol then.</param>
    public void Wake(bool onThisThread = false) => _wake.Set(onThisThread);

    /// <summary>Sends what waits, and ends the link in a way that the other side does not take for a crash.</summary>
    /// <param name="patience">How long that may take. The default is <see cref="LinkContext.ClosingTime"/>.</param>
    public void Close(TimeSpan? patience = null)
    {
        if (IsOpen)
        {
            AbortAfter(patience ?? context.ClosingTime);
            _closeWanted.Cancel();
        }
    }

    /// <summary>Ends a link that is of no more use, while this node keeps running. What waits may be lost.</summary>
    public void Release()
    {
        if (!TryGiveNotice())
        {
            Abort();
        }
    }

    /// <summary>Releases the link by closing it, if its protocol <see cref="ILinkProtocol.NeedsNotice"/>.</summary>
    /// <returns>Whether the link closes in that way.</returns>
    public bool TryGiveNotice()
    {
        if (IsOpen && _protocol is { NeedsNotice: true })
        {
            _isReleased = true;
            Close();
        }

        return _isReleased;
    }

    /// <summary>Ends the link immediately. What waits is lost.</summary>
    public void Abort() => _aborted.Cancel();

    public void AbortAfter(TimeSpan delay) => _aborted.CancelAfter(delay);

    /// <summary>Waits until the link has ended and calls its protocol no more, or until the token is cancelled. Does not throw.</summary>
    public Task WaitForEndAsync(CancellationToken cancellationToken) => Completions.WhenCancelledAsync(_ended.Token, cancellationToken);

    /// <summary>Reads and writes until the link ends.</summary>
    /// <param name="receive">Gets the frames that are meant for the node, on the caller's strand.</param>
    public async Task RunAsync(Action<Frame> receive)
    {
        OnStart(frames.Stream);
        Task closing = CloseWhenDueAsync();
        Task checking = GuardAsync(CloseWhenInvalidAsync);
        Task writing = GuardAsync(async () => await RunAsideAsync(WriteAsync));
        await GuardAsync(async () =>
        {
            while (await RunAsideAsync(ReadAsync) is { } frame)
            {
                receive(frame);
                while (frame.IsBatched && frames.TryReadBatched(out Frame next))
                {
                    receive(next);
                }
            }
        });
        await writing;
        Abort();
        await closing;
        await checking;
        OnEnd();
        while (_waiting.Reader.TryRead(out (Frame, TaskCompletionSource? Written) unsent))
        {
            unsent.Written?.TrySetResult();
        }

        await GuardAsync(frames.DisposeAsync);
        _ended.Cancel();
    }

    protected virtual void OnStart(Stream stream)
    {
    }

    protected virtual void OnEnd()
    {
    }

    /// <summary>Runs on the strand, so that no message is taken whose receipt can no longer be queued.</summary>
    private async Task CloseWhenDueAsync()
    {
        do
        {
            await Completions.WhenCancelledAsync(_closeWanted.Token, _aborted.Token, frames.KeyRemoved);
            for (TimeSpan waited = TimeSpan.Zero; IsOpen && IsOutdated; waited += BetweenRenewals)
            {
                if (waited >= Grace)
                {
                    Close(context.UrgentClosingTime);
                    break;
                }

                Send(new Frame(FrameKind.KeyOffer));
                using CancellationTokenSource pause = context.Time.CreateTimeout(BetweenRenewals);
                await Completions.WhenCancelledAsync(_closeWanted.Token, _aborted.Token, pause.Token);
            }
        }
        while (IsOpen);

        _waiting.Writer.TryComplete();
        _isClosing = true;
        _wake.Set();
    }

    private async ValueTask CloseWhenInvalidAsync()
    {
        if (frames.Stream is ICertifiedStream certified)
        {
            await Aside.RunAsync(() => certified.WaitUntilInvalidAsync(_aborted.Token));
            Close(context.UrgentClosingTime);
        }
    }

    private async ValueTask<T> RunAsideAsync<T>(Func<ValueTask<T>> work)
    {
        if (frames.Loop is not { IsRunning: true } loop)
        {
            return await Aside.RunAsync(work);
        }

        await SocketLoop.YieldTo(loop);
        return await work();
    }

    /// <summary>Runs a part of the link. Its failure ends the others too.</summary>
    private async Task GuardAsync(Func<ValueTask> run)
    {
        try
        {
            await run();
        }
        catch (WireException exception)
        {
            context.Failed(exception);
            Abort();
        }
        catch (Exception exception)
        {
            NoteCause(exception);
            context.Failed(exception);
            Break();
        }
    }

    /// <summary>The system tells the cause only once. Of a read and a write, the other finds an ordinary end, perhaps earlier.</summary>
    private void NoteCause(Exception exception)
    {
        switch ((exception.GetBaseException() as SocketException)?.SocketErrorCode)
        {
            // No other error can come from the other side.
            case (SocketError.ConnectionReset or SocketError.Shutdown) and var error:
                _hangUpError = _hangUpError == SocketError.ConnectionReset ? _hangUpError : error;
                break;
            case null when exception is IOException:
                break; // the stream has ended where TLS did not expect that
            case null or SocketError.OperationAborted when !IsWatched:
                break; // the link had ended, and has cancelled the call
            default:
                _hasFailedHere = true;
                break;
        }
    }

    private void Break()
    {
        if (IsWatched)
        {
            HasBroken = !_isEndAnnounced && !_isReleased;
            _hasEndedUnasked = true;
        }

        Abort();
    }

    /// <returns>The next frame that is meant for the node; <see langword="null"/> if there are no more.</returns>
    private async ValueTask<Frame?> ReadAsync()
    {
        while (await frames.ReadAsync(_aborted.Token) is { } frame)
        {
            Volatile.Write(ref _lastHeard, context.Time.GetTimestamp());
            switch (frame.Kind)
            {
                case FrameKind.Packets:
                    Packets?.Receive(frame.Payload.Span);
                    break;
                case FrameKind.Question when Packets is not null:
                    Send(new Frame(FrameKind.Packets));
                    break;
                case FrameKind.Data or FrameKind.UrgentData or FrameKind.MostUrgentData:
                    (_protocol ?? throw new WireException("A link carries data that this node did not ask for."))
                        .Receive(frame.Payload.Span, frame.Kind == FrameKind.Data ? 0 : frame.Kind - FrameKind.UrgentData + 1);
                    break;
                case FrameKind.KeyOffer or FrameKind.KeyOfferBack when frame.Payload.Length == LinkCipher.KeyLength:
                    Send(new Frame(FrameKind.KeyChange, frame.Payload.ToArray()));
                    if (frame.Kind == FrameKind.KeyOffer)
                    {
                        Send(new Frame(FrameKind.KeyOfferBack));
                    }

                    break;
                case FrameKind.Attached:
                    (_acceptsData, _hasDeclined) = (true, false);
                    _wake.Set();
                    if (_protocol is null)
                    {
                        return frame;
                    }

                    break;
                case FrameKind.Declined or FrameKind.KeyChange:
                    _hasDeclined |= frame.Kind == FrameKind.Declined;
                    _protocol?.Changed();
                    break;
                case FrameKind.Close:
                    _acceptsData = false;
                    HasMemberClosed = true;
                    Close();
                    return null;
                default:
                    _isEndAnnounced |= frame.Kind == FrameKind.Goodbye;
                    return frame;
            }
        }

        Break();
        return null;
    }

    /// <returns>Always <see langword="true"/>.</returns>
    private async ValueTask<bool> WriteAsync()
    {
        CancellationToken aborted = _aborted.Token;
        using CancellationTokenRegistration registration = aborted.UnsafeRegister(_ => _wake.Set(), null);
        int lentWrites = 0;
        while (true)
        {
            // Read first, so that everything is sent that was queued before the link began to close.
            bool isClosing = _isClosing;
            if (_waiting.Reader.TryPeek(out (Frame Frame, TaskCompletionSource? Written) next))
            {
                if (next is { Frame.IsBatched: true, Written: null })
                {
                    await frames.WriteBatchAsync(TakeBatched, aborted);
                    continue;
                }

                await frames.WriteAsync(next.Frame, aborted);
                _waiting.Reader.TryRead(out _);
                next.Written?.TrySetResult();
                if (next.Frame.Kind == FrameKind.KeyChange)
                {
                    _protocol?.Changed();
                }

                continue;
            }

            bool hasWritten = Packets is not null && await frames.WriteAsync(FrameKind.Packets, Packets, aborted);
            hasWritten |= _acceptsData && _protocol is { } protocol && await frames.WriteAsync(FrameKind.Data, protocol, aborted);
            if (!hasWritten)
            {
                if (isClosing)
                {
                    await frames.WriteAsync(new Frame(FrameKind.Close), aborted);
                    return true;
                }

                lentWrites = await _wake ? 2 : lentWrites;
                aborted.ThrowIfCancellationRequested();
            }
            else if (lentWrites > 0 && --lentWrites == 0)
            {
                // A caller that has lent its thread must not go on writing the data of others.
                await SocketLoop.YieldTo(frames.Loop);
            }
        }
    }

    private Frame? TakeBatched()
    {
        _waiting.Reader.TryPeek(out (Frame Frame, TaskCompletionSource? Written) next);
        return next is { Frame.IsBatched: true, Written: null } && _waiting.Reader.TryRead(out _) ? next.Frame : null;
    }
}

/// <summary>What a link needs from its owner.</summary>
/// <param name="Time">The clock.</param>
/// <param name="ClosingTime">How long a link that closes may take to send what waits.</param>
/// <param name="UrgentClosingTime">The same, if the other side is no longer trusted.</param>
/// <param name="Failed">Reports an exception that ends the link.</param>
internal sealed record LinkContext(TimeProvider Time, TimeSpan ClosingTime, TimeSpan UrgentClosingTime, Action<Exception> Failed);

/// <summary>A stream of bytes in both directions that a package above the core sends over a link.</summary>
internal interface ILinkProtocol
{
    /// <summary>Whether the other side could take a sudden end of the link for the end of this process.</summary>
    bool NeedsNotice => false;

    /// <summary>Writes the next bytes to send. After it has returned 0, it is called again only after <see cref="Link.Wake"/>.</summary>
    /// <returns>The number of bytes written.</returns>
    int Fill(Span<byte> buffer);

    /// <summary>Like the other overload, for a protocol with up to three streams. The other side must know of those.</summary>
    /// <param name="buffer">Gets the bytes of one stream.</param>
    /// <param name="urgency">Which stream that is: 0, 1 or 2.</param>
    int Fill(Span<byte> buffer, out int urgency)
    {
        urgency = 0;
        return Fill(buffer);
    }

    /// <summary>Receives the next bytes of one of the streams.</summary>
    void Receive(ReadOnlySpan<byte> bytes, int urgency) => Receive(bytes);

    /// <summary>Receives the next bytes, which are valid only during the call.</summary>
    /// <exception cref="WireException">The bytes are malformed. The link ends.</exception>
    void Receive(ReadOnlySpan<byte> bytes);

    /// <summary><see cref="Link.IsOutdated"/> or <see cref="Link.HasMemberDeclined"/> may have changed.</summary>
    void Changed()
    {
    }
}
