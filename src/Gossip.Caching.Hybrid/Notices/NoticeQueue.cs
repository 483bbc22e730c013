namespace Gossip.Caching.Notices;

/// <summary>
/// Announces changes for callers that cannot wait. Usually the messenger accepts a notice within the call. While it has no room, later
/// notices wait here, in their order.
/// </summary>
/// <param name="announce">Announces a notice, and throws nothing.</param>
/// <param name="everything">The notice that clears a cache. It replaces what is too much to keep.</param>
internal sealed class NoticeQueue(Func<Notice, ValueTask> announce, Notice everything)
{
    /// <summary>The most that waits, in bytes.</summary>
    private const int MostBytes = 16 << 20;

    /// <summary>The memory that a waiting notice takes beside its content, in bytes.</summary>
    private const int Overhead = 64;

    private readonly Lock _gate = new();
    private readonly Queue<Notice> _waiting = [];
    private Task _sending = Task.CompletedTask;
    private bool _isSending;
    private long _bytes;

    public void Add(Notice notice)
    {
        lock (_gate)
        {
            if (_bytes + SizeOf(notice) > MostBytes)
            {
                _waiting.Clear();
                _bytes = 0;
                notice = everything;
            }

            _waiting.Enqueue(notice);
            _bytes += SizeOf(notice);
            if (!_isSending)
            {
                _sending = SendAsync();
            }
        }
    }

    /// <summary>Waits until no notice waits any more.</summary>
    public Task DrainAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            return _sending.WaitAsync(cancellationToken);
        }
    }

    private static long SizeOf(Notice notice) => notice.Content.Length + Overhead;

    private async Task SendAsync()
    {
        while (TryTake(out Notice notice))
        {
            await announce(notice).ConfigureAwait(false);
        }
    }

    private bool TryTake(out Notice notice)
    {
        lock (_gate)
        {
            _isSending = _waiting.TryDequeue(out notice);
            if (_isSending)
            {
                _bytes -= SizeOf(notice);
            }

            return _isSending;
        }
    }
}
