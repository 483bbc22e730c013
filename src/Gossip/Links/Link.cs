using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Threading.Channels;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Links;

/// <summary>
/// The lasting, ordered connection with one member. It reads and writes beside the strand, so its data never holds up the membership. The
/// node's own frames go before data that waits. Can be called from any thread.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The sources hold no resources once they are cancelled, which they are in the end.")]
internal sealed class Link(NodeContext node, Member member, FrameStream frames, Greeting greeting)
{
    /// <summary>The maximum number of frames that wait. Only a member that sends without reading causes more, and its link ends.</summary>
    private const int MostWaiting = 1024;

    private readonly Channel<(Frame Frame, TaskCompletionSource? Written)> _waiting =
        Channel.CreateBounded<(Frame, TaskCompletionSource?)>(MostWaiting);

    private readonly Signal _wake = new();
    private readonly CancellationTokenSource _aborted = new(Timeout.InfiniteTimeSpan, node.Time);
    private readonly CancellationTokenSource _ended = new();
    private ILinkProtocol? _protocol;
    private volatile bool _acceptsData;
    private volatile bool _isClosing;
    private volatile bool _isEndAnnounced;

    /// <summary>The other side, as it was when the link began.</summary>
    public Member Member => member;

    /// <summary>The greeting of the other side.</summary>
    public Greeting Greeting => greeting;

    /// <summary>The address that this node advertised when the link began.</summary>
    public IPEndPoint LocalEndPoint { get; } = node.Local.EndPoint;

    public bool IsOpen => !_isClosing && !_aborted.IsCancellationRequested;

    /// <inheritdoc cref="LinkCipher.IsOutdated"/>
    public bool IsOutdated => frames.IsOutdated;

    /// <summary>Whether the link has ended although neither side announced that. The other process may have ended.</summary>
    public bool HasBroken { get; private set; }

    /// <summary>Queues a frame. Does nothing if the link is not open.</summary>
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

    /// <summary>Carries a protocol until the link ends, as soon as the other side has attached it too. Only the first call counts.</summary>
    public void Attach(ILinkProtocol protocol)
    {
        if (Interlocked.CompareExchange(ref _protocol, protocol, null) is null)
        {
            Send(new Frame(FrameKind.Attached));
        }
    }

    /// <summary>Reports that the protocol has bytes to send.</summary>
    public void Wake() => _wake.Set();

    /// <summary>Sends what waits, and ends the link in a way that the other side does not take for a crash.</summary>
    public void Close()
    {
        if (IsOpen)
        {
            _isClosing = true;
            _waiting.Writer.TryComplete();
            _wake.Set();
            AbortAfter(node.Options.StreamTimeout);
        }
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
        Task writing = GuardAsync(() => Aside.RunAsync(WriteAsync));
        await GuardAsync(async () =>
        {
            while (await Aside.RunAsync(ReadAsync) is { } frame)
            {
                receive(frame);
            }
        });
        await writing;
        Abort();
        _waiting.Writer.TryComplete();
        while (_waiting.Reader.TryRead(out (Frame, TaskCompletionSource? Written) unsent))
        {
            unsent.Written?.TrySetResult();
        }

        await GuardAsync(frames.DisposeAsync);
        _ended.Cancel();
    }

    /// <summary>Runs one direction. Its failure ends the other one too.</summary>
    private async Task GuardAsync(Func<ValueTask> run)
    {
        try
        {
            await run();
        }
        catch (WireException exception)
        {
            node.Diagnostics.StreamFailed(member.EndPoint, exception);
            Abort();
        }
        catch (Exception exception)
        {
            node.Diagnostics.TellUnexpected("a link", exception);
            Break();
        }
    }

    private void Break()
    {
        if (IsOpen && !_isEndAnnounced)
        {
            HasBroken = true;
        }

        Abort();
    }

    /// <returns>The next frame that is meant for the node; <see langword="null"/> if there are no more.</returns>
    private async ValueTask<Frame?> ReadAsync()
    {
        while (await frames.ReadAsync(_aborted.Token) is { } frame)
        {
            switch (frame.Kind)
            {
                case FrameKind.Data:
                    (_protocol ?? throw new WireException("A link carries data that this node did not ask for.")).Receive(frame.Payload.Span);
                    break;
                case FrameKind.Attached:
                    _acceptsData = true;
                    _wake.Set();
                    break;
                case FrameKind.Close:
                    _acceptsData = false;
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

    private async ValueTask WriteAsync()
    {
        CancellationToken aborted = _aborted.Token;
        while (true)
        {
            // Read first, so that everything is sent that was queued before the link began to close.
            bool isClosing = _isClosing;
            if (_waiting.Reader.TryPeek(out (Frame Frame, TaskCompletionSource? Written) next))
            {
                await frames.WriteAsync(next.Frame, aborted);
                _waiting.Reader.TryRead(out _);
                next.Written?.TrySetResult();
            }
            else if (!_acceptsData || _protocol is not { } protocol || !await frames.WriteAsync(protocol, aborted))
            {
                if (isClosing)
                {
                    await frames.WriteAsync(new Frame(FrameKind.Close), aborted);
                    return;
                }

                await _wake.WaitAsync(aborted);
            }
        }
    }
}

/// <summary>A stream of bytes in both directions that a package above the core sends over a link.</summary>
internal interface ILinkProtocol
{
    /// <summary>Writes the next bytes to send. After it has returned 0, it is called again only after <see cref="Link.Wake"/>.</summary>
    /// <returns>The number of bytes written.</returns>
    int Fill(Span<byte> buffer);

    /// <summary>Receives the next bytes, which are valid only during the call.</summary>
    /// <exception cref="WireException">The bytes are malformed. The link ends.</exception>
    void Receive(ReadOnlySpan<byte> bytes);
}
