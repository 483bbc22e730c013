using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace Gossip.SignalR.Clients;

/// <summary>
/// A client of this server. Writing to it does not wait for a client that reads slowly, until <see cref="MaximumBacklog"/> waits for it.
/// </summary>
internal sealed class HubClient(HubConnectionContext connection, SignalRLog log)
{
    /// <summary>The maximum length of a message in the protocol of a client, in bytes. It is the same for clients of the sender and of other servers.</summary>
    public const int MaximumMessageLength = 128 << 20;

    /// <summary>How much may wait behind the message that is being written, in bytes: far more than a client needs that is only slow for a moment.</summary>
    public const int MaximumBacklog = 4 * 1024 * 1024;

    /// <summary>About what each write that waits needs besides its message, in bytes.</summary>
    private const int Overhead = 512;

    private readonly Queue<(Task Write, int Size)> _backlog = new();
    private long _backlogSize;
    private Lazy<Task>? _closed;

    public string Id => connection.ConnectionId;

    public string? User => connection.UserIdentifier;

    public IHubProtocol Protocol => connection.Protocol;

    public bool IsClosed => connection.ConnectionAborted.IsCancellationRequested;

    /// <summary>The topics through which this client is reached. <see cref="HubAudiences"/> guards it.</summary>
    public HashSet<string> Topics { get; } = new(StringComparer.Ordinal);

    /// <summary>Says why a message of this length is not sent.</summary>
    public static string TooLong(int length) =>
        $"It has {length:N0} bytes, and at most {MaximumMessageLength:N0} are allowed. Send it in parts, or as a stream.";

    /// <summary>Calls a function once when the connection closes. It does not wait for the hub's own <see cref="Hub.OnDisconnectedAsync"/>.</summary>
    /// <param name="closed">The function. <see cref="FinishAsync"/> awaits its task.</param>
    public void WhenClosed(Func<Task> closed)
    {
        _closed = new Lazy<Task>(closed);
        connection.ConnectionAborted.UnsafeRegister(static closed => _ = ((Lazy<Task>)closed!).Value, _closed);
    }

    /// <summary>Writes a message. Messages arrive in the order of the calls. A failure ends this connection, and does not reach the caller.</summary>
    /// <returns>A task that completes when there is room for more.</returns>
    public Task WriteAsync(SerializedHubMessage message)
    {
        int length = LengthOf(message);
        return length <= MaximumMessageLength ? WriteAsync(message, length + Overhead) : FailAsync(TooLong(length));
    }

    /// <summary>Ends the connection as SignalR does for a message that it cannot serialize: after earlier ones, and the client may reconnect.</summary>
    /// <inheritdoc cref="WriteAsync(SerializedHubMessage)"/>
    public Task FailAsync(string reason)
    {
        log.NotWritten(Id, Protocol.Name, reason);
        return WriteAsync(new SerializedHubMessage([]), Overhead);
    }

    /// <summary>Closes the connection, and lets the client reconnect. <see cref="HubConnectionContext.Abort"/> tells it not to.</summary>
    public void Close()
    {
        if (connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
        {
            lifetime.RequestClose();
        }
        else
        {
            connection.Abort();
        }
    }

    /// <summary>Waits for the function of <see cref="WhenClosed"/>, and for the writes that have not ended. Those of a closed connection end soon.</summary>
    public Task FinishAsync()
    {
        Task closed = _closed?.Value ?? Task.CompletedTask;
        lock (_backlog)
        {
            return Task.WhenAll(_backlog.Select(waiting => waiting.Write).Append(closed));
        }
    }

    /// <summary>Serializes the message now: the caller may change its arguments while the write waits.</summary>
    private int LengthOf(SerializedHubMessage message)
    {
        try
        {
            return message.GetSerializedMessage(connection.Protocol).Length;
        }
        catch (Exception)
        {
            return 0; // the connection gets the same exception, logs it, and closes with it
        }
    }

    private Task WriteAsync(SerializedHubMessage message, int size)
    {
        ValueTask writing;
        try
        {
            writing = connection.WriteAsync(message);
        }
        catch (Exception exception)
        {
            log.NotWritten(Id, Protocol.Name, exception.Message);
            Close();
            return Task.CompletedTask;
        }

        if (writing.IsCompletedSuccessfully)
        {
            return Task.CompletedTask;
        }

        Task write = writing.AsTask();
        lock (_backlog)
        {
            while (_backlog.TryPeek(out (Task Write, int Size) oldest) && oldest.Write.IsCompleted)
            {
                _backlogSize -= oldest.Size;
                _backlog.Dequeue();
            }

            _backlog.Enqueue((write, size));
            _backlogSize += size;
            (Task first, int firstSize) = _backlog.Peek();
            return _backlogSize - firstSize > MaximumBacklog ? first : Task.CompletedTask;
        }
    }
}
