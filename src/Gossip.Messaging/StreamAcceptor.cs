using System.ComponentModel;
using System.Threading.Channels;
using Gossip.Scheduling;

namespace Gossip.Messaging;

/// <summary>The streams that other instances open under one name (<see cref="Messenger.ListenForStreams"/>).</summary>
/// <remarks>For Gossip's packages, not for applications.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StreamAcceptor : IDisposable
{
    /// <summary>The most streams that wait to be accepted. Further ones are closed.</summary>
    private const int Backlog = 1024;

    private readonly Channel<Stream> _waiting = Channel.CreateBounded<Stream>(Backlog);
    private readonly Action<StreamAcceptor> _remove;

    internal StreamAcceptor(Action<StreamAcceptor> remove) => _remove = remove;

    internal CallerBoundary Boundary { get; init; }

    /// <summary>Waits for the next stream. The caller must dispose it.</summary>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <returns>The stream; <see langword="null"/> once this or the messenger is disposed.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public ValueTask<Stream?> AcceptAsync(CancellationToken cancellationToken = default) =>
        Boundary.CallAsync(TakeNextAsync, cancellationToken);

    private async ValueTask<Stream?> TakeNextAsync(CancellationToken cancellationToken)
    {
        while (await _waiting.Reader.WaitToReadAsync(cancellationToken))
        {
            if (_waiting.Reader.TryRead(out Stream? stream))
            {
                return stream;
            }
        }

        return null;
    }

    /// <summary>Refuses further streams, and closes those that wait. Accepted ones stay open.</summary>
    public void Dispose()
    {
        _remove(this);
        _waiting.Writer.TryComplete();
        while (_waiting.Reader.TryRead(out Stream? stream))
        {
            stream.Dispose();
        }
    }

    internal void Take(Stream stream)
    {
        if (!_waiting.Writer.TryWrite(stream))
        {
            stream.Dispose();
        }
    }
}
