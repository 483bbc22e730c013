namespace Gossip.UserMessages.Direct;

/// <summary>The turn of one message in a <see cref="SendLane"/>, with the connection that it was handed, or can hand on.</summary>
internal sealed class LaneTurn(SendLane lane, int length) : IAsyncDisposable
{
    private MessageConnection? _offered;

    public SendLane Lane => lane;

    /// <summary>The length of the message.</summary>
    public int Length => length;

    /// <summary>Holds a connection that its receiver has offered for another message, or none.</summary>
    public void Keep(MessageConnection? offered) => _offered = offered;

    /// <summary>Returns the connection, if there is one. The caller then owns it.</summary>
    public MessageConnection? TakeConnection()
    {
        MessageConnection? offered = _offered;
        _offered = null;
        return offered;
    }

    /// <summary>Closes the connection, if there is one.</summary>
    public ValueTask DisposeAsync() => TakeConnection()?.DeclineAsync() ?? ValueTask.CompletedTask;

    /// <summary>Awaits something that the message needs. If that takes time, the connection is closed first: none is kept idle.</summary>
    public async ValueTask<T> WaitForAsync<T>(ValueTask<T> needed)
    {
        if (!needed.IsCompleted)
        {
            await DisposeAsync();
        }

        return await needed;
    }
}
