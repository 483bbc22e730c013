namespace Gossip.UserMessages.Direct;

/// <summary>
/// One reliable message's permit to be in flight, which a <see cref="ConnectionLimiter"/> grants. It can also carry an open connection from
/// one message to the next, so that the connection is reused.
/// </summary>
internal sealed class SendPermit(ConnectionLimiter limiter, int length) : IAsyncDisposable
{
    private MessageConnection? _offered;

    public ConnectionLimiter Limiter => limiter;

    /// <summary>The length of the payload that this permit is for, in bytes.</summary>
    public int Length => length;

    /// <summary>
    /// Stores an open connection on which the receiver has agreed to take another message, or <see langword="null"/> for none.
    /// </summary>
    public void Keep(MessageConnection? offered) => _offered = offered;

    /// <summary>Removes and returns the reusable connection that this permit holds, if there is one. The caller then owns it.</summary>
    public MessageConnection? TakeConnection()
    {
        MessageConnection? offered = _offered;
        _offered = null;
        return offered;
    }

    /// <summary>Closes the reusable connection that this permit still holds, if there is one.</summary>
    public ValueTask DisposeAsync() => TakeConnection()?.DeclineAsync() ?? ValueTask.CompletedTask;

    /// <summary>
    /// Awaits something that the message needs before it can be sent, such as memory. If that is not ready immediately, the permit's
    /// reusable connection is closed first, so that no connection is kept idle.
    /// </summary>
    public async ValueTask<T> WaitForAsync<T>(ValueTask<T> needed)
    {
        if (!needed.IsCompleted)
        {
            await DisposeAsync();
        }

        return await needed;
    }
}
