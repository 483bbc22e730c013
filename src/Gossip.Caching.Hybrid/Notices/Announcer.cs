using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Notices;

/// <summary>
/// Announces the changes of one cache. It takes no token and throws nothing: the change has been made. Changes before the start are kept, and
/// announced as a step of the start, so code that runs before the host does not wait for it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Close disposes the watch.")]
internal sealed class Announcer
{
    /// <summary>The most that is kept before the start, in bytes.</summary>
    private const int MostKeptBytes = 16 << 20;

    /// <summary>The memory that a kept notice takes beside its content, in bytes.</summary>
    private const int Overhead = 64;

    private readonly Lock _gate = new();
    private readonly Messenger _messenger;
    private readonly Notice _everything;
    private readonly ILogger _logger;

    /// <summary>The notices that wait for the start; <see langword="null"/> after it.</summary>
    private Queue<Notice>? _kept;
    private long _keptBytes;
    private ExitWatch? _exit;

    /// <param name="messenger">The messenger.</param>
    /// <param name="everything">The notice that clears a cache. It replaces what is too much to send or to keep.</param>
    /// <param name="logger">The log.</param>
    public Announcer(Messenger messenger, Notice everything, ILogger logger)
    {
        _messenger = messenger;
        _everything = everything;
        _logger = logger;
        if (messenger.State == MessengerState.Starting)
        {
            _kept = [];
            messenger.LoadBeforeReady("the announcement of earlier changes of a cache", _ => SendKeptAsync());
        }
    }

    /// <summary>Returns the notice, or the one that clears a cache if it is too long for a message.</summary>
    public Notice Fit(Notice notice) => notice.Content.Length > Messenger.MaximumMessageLength ? _everything : notice;

    /// <returns>A task that completes when the messenger has accepted the notice, or it is kept for the start.</returns>
    public ValueTask AnnounceAsync(Notice notice)
    {
        notice = Fit(notice);
        return TryKeep(notice) ? default : SendAsync(notice);
    }

    /// <summary>Called when the cache is disposed.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _exit?.Dispose();
            if (_kept is { Count: > 0 })
            {
                _kept.Clear();
                _logger.NotAnnounced();
            }
        }
    }

    private bool TryKeep(Notice notice)
    {
        lock (_gate)
        {
            if (_kept is null || _messenger.State == MessengerState.Stopped)
            {
                return false;
            }

            _keptBytes += notice.Content.Length + Overhead;
            if (_keptBytes > MostKeptBytes)
            {
                _kept.Clear();
                notice = _everything;
            }

            _kept.Enqueue(notice);
            _exit ??= new ExitWatch(_logger.NotAnnounced, CachingLog.NotAnnouncedText);
            return true;
        }
    }

    private async Task SendKeptAsync()
    {
        while (TryTakeKept(out Notice notice))
        {
            await SendAsync(notice).ConfigureAwait(false);
        }
    }

    private async ValueTask SendAsync(Notice notice)
    {
        try
        {
            await _messenger.PublishAsync(notice.Topic, notice.Content).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            if (!notice.IsDetail)
            {
                _logger.NotAnnounced();
            }
        }
    }

    private bool TryTakeKept(out Notice notice)
    {
        lock (_gate)
        {
            _exit?.Dispose();
            _kept = _kept!.TryDequeue(out notice) ? _kept : null;
            return _kept is not null;
        }
    }
}
