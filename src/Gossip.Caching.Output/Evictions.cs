using Gossip.Caching.Notices;
using Gossip.Messaging;
using Gossip.Scheduling;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Output;

/// <summary>
/// Exchanges evictions with the other instances. Each travels twice. The notice arrives for certain, or is known to be missed. The request lets the
/// caller wait for the effect, so that its visitor's next request finds no old page on any instance.
/// </summary>
internal sealed class Evictions : INoticeTarget, IAsyncDisposable
{
    /// <summary>A tag that every page gets, because a store has no other way to be cleared.</summary>
    public const string AllPages = "Gossip.Caching.Output/all";

    /// <summary>The name of the topic and of the request.</summary>
    private const string Name = "Microsoft.AspNetCore.OutputCaching/tags";

    /// <summary>How long a silent instance delays an eviction.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly IOutputCacheStore _pages;
    private readonly Invalidations _invalidations;
    private readonly Messenger _messenger;
    private readonly TimeProvider _time;
    private readonly Request<byte[], byte[]> _request;
    private readonly IDisposable _answering;
    private readonly Announcer _announcer;
    private readonly NoticeListener _listener;

    public Evictions(IOutputCacheStore pages, Invalidations invalidations, Messenger messenger, TimeProvider time, ILogger logger)
    {
        _pages = pages;
        _invalidations = invalidations;
        _messenger = messenger;
        _time = time;
        _request = messenger.Request<byte[], byte[]>(Name, MessageScope.Application);
        _answering = _request.Answer(async (tag, asker, _) =>
        {
            await ApplyAsync(tag, asker).ConfigureAwait(false);
            return [];
        });
        _announcer = new Announcer(messenger, new Notice(Name, NameFormat.Write(AllPages)), logger);
        _listener = new NoticeListener(messenger, [Name], this, logger);
    }

    public async ValueTask EvictEverywhereAsync(string tag, CancellationToken cancellationToken)
    {
        try
        {
            await EvictHereAsync(tag, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Notice notice = _announcer.Fit(new Notice(Name, NameFormat.Write(tag)));
            await _announcer.AnnounceAsync(notice).ConfigureAwait(false);
            if (_messenger.State != MessengerState.Starting)
            {
                await WaitForOthersAsync(notice.Content, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync()
    {
        _answering.Dispose();
        _announcer.Close();
        return _listener.DisposeAsync();
    }

    /// <inheritdoc />
    ValueTask INoticeTarget.ApplyAsync(Received<byte[]> notice, CancellationToken cancellationToken) => ApplyAsync(notice.Message, notice.Publisher);

    /// <inheritdoc />
    ValueTask INoticeTarget.ClearAsync() => EvictHereAsync(AllPages, CancellationToken.None);

    private ValueTask ApplyAsync(byte[] tag, Member sender) =>
        sender.Name == _messenger.NodeName ? default : EvictHereAsync(NameFormat.Read(tag), CancellationToken.None);

    private ValueTask EvictHereAsync(string tag, CancellationToken cancellationToken)
    {
        _invalidations.AddTag(tag);
        return _pages.EvictByTagAsync(tag, cancellationToken);
    }

    /// <summary>Failures do not matter here: an instance that does not answer gets the notice, or clears its cache.</summary>
    private async Task WaitForOthersAsync(byte[] tag, CancellationToken cancellationToken)
    {
        using LinkedTimeout timeout = _time.CreateTimeout(LongestWait, cancellationToken);
        try
        {
            await _request.AskAllAsync(tag, timeout.Token).CountAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The time is over, the caller has stopped waiting, or the messenger has stopped.
        }
    }
}
