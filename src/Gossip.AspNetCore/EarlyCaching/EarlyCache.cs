using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Gossip.AspNetCore.Checks;
using Gossip.AspNetCore.Services;
using Gossip.Caching.Distributed;
using Gossip.Caching.Hybrid;
using Gossip.Hosting.Order;
using Gossip.Messaging;
using Gossip.Transports;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.EarlyCaching;

/// <summary>
/// Lets an application use the shared cache between <c>Build</c> and <c>Run</c>, as it could the in-memory one. Until the start, it reads only its own
/// changes. They are applied to the shared cache before the application's services start, and before any later change.
/// </summary>
internal sealed partial class EarlyCache(
    IBufferDistributedCache shared, EarlyChanges early, StartCheck start, TimeProvider time, ILogger logger) : IUnwrappedCache
{
    private const string AllTagsKey = FrameworkCheck.TagPrefix + FrameworkCheck.AllTags;

    private bool _hasLoggedEarlyRead;

    /// <summary>Whether the application has added the shared cache itself, so that cached values must outlast a deployment.</summary>
    private bool IsChosen { get; init; }

    /// <summary>Takes the place of the shared cache.</summary>
    [SuppressMessage("Reliability", "CA2000", Justification = "The source has no timer, and serves all providers of the services.")]
    public static void Add(IServiceCollection services, bool isChosen)
    {
        var hostStarts = new CancellationTokenSource();
        services.AddSingleton(provider =>
        {
            ILogger logger = Logger(provider);
            var guesses = new GuessCheck(provider, Time(provider), logger);
            return new EarlyChanges(Parts(provider).Cache, Time(provider), logger, hostStarts.Token) { Guesses = guesses };
        });
        services.AddSingleton(provider => new EarlyCache(
            Parts(provider).Cache,
            provider.GetRequiredService<EarlyChanges>(),
            provider.GetRequiredService<StartCheck>(),
            Time(provider),
            Logger(provider))
        {
            IsChosen = isChosen,
        });
        Replace(ServiceDescriptor.Singleton<IBufferDistributedCache>(provider => Choose(provider)));
        Replace(ServiceDescriptor.Singleton<IDistributedCache>(provider => Choose(provider)));

        // First, because a HybridCache that is opened before this would take all existing values for invalidated.
        services.Insert(0, new ServiceCollection().OpenWithMessenger((provider, _) =>
        {
            provider.GetRequiredService<EarlyChanges>().Open();
            hostStarts.Cancel();
        }).Single());
        HostedPart.Add(services, Options.DefaultName, (provider, part) =>
        {
            part.On(HostStep.OpenParts, starting =>
            {
                EarlyChanges changes = provider.GetRequiredService<EarlyChanges>();
                Task attempt = changes.CloseAsync(starting);
                part.StartLoop("applies the cache's changes from before the start", changes.ApplyAsync);
                return attempt;
            });
            part.On(HostStep.CloseParts, part.StopLoopsAsync);
        });

        void Replace(ServiceDescriptor service)
        {
            if (services.Find(service.ServiceType) is { } cache && cache.IsFromAssemblyOf(typeof(CacheParts)))
            {
                services[services.IndexOf(cache)] = service;
            }
        }

        // A backing store can be used before the start. Only the final options tell whether there is one.
        static IBufferDistributedCache Choose(IServiceProvider provider) =>
            Parts(provider).Store is null ? provider.GetRequiredService<EarlyCache>() : Parts(provider).Cache;

        static CacheParts Parts(IServiceProvider provider) => provider.GetRequiredClusterService<CacheParts>(Options.DefaultName);

        static ILogger Logger(IServiceProvider provider) =>
            provider.GetRequiredService<ILoggerFactory>().CreateGuardedLogger("Gossip.AspNetCore");

        static TimeProvider Time(IServiceProvider provider) =>
            provider.GetRequiredService<IOptionsMonitor<GossipOptions>>().CurrentValue.TimeProvider;
    }

    public byte[]? Get(string key) => TryRead(key, out byte[]? value) ? value : shared.Get(key);

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => TryRead(key, out byte[]? value) ? Task.FromResult(value) : shared.GetAsync(key, token);

    public bool TryGet(string key, IBufferWriter<byte> destination) => TryRead(key, out byte[]? value) ? CopyTo(destination, value) : shared.TryGet(key, destination);

    public ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default) =>
        TryRead(key, out byte[]? value) ? new(CopyTo(destination, value)) : shared.TryGetAsync(key, destination, token);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Set(key, Sequence(value), options);

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options)
    {
        if (IsPastStart() || !KeepOrWait(key, ChangeOf(value, options)))
        {
            shared.Set(key, value, options);
        }
    }

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        SetAsync(key, Sequence(value), options, token).AsTask();

    public ValueTask SetAsync(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        IsPastStart() ? shared.SetAsync(key, value, options, token)
        : early.TryKeep(key, ChangeOf(value, options)) ? default
        : SetLaterAsync(key, value, options, token);

    public void Refresh(string key) => shared.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => shared.RefreshAsync(key, token);

    public void Remove(string key)
    {
        if (IsPastStart() || !KeepOrWait(key, EarlyChange.Removal))
        {
            shared.Remove(key);
        }
    }

    public Task RemoveAsync(string key, CancellationToken token = default) =>
        IsPastStart() ? shared.RemoveAsync(key, token)
        : early.TryKeep(key, EarlyChange.Removal) ? Task.CompletedTask
        : RemoveLaterAsync(key, token);

    private static ReadOnlySequence<byte> Sequence(byte[] value) => new(value ?? throw new ArgumentNullException(nameof(value)));

    private static bool CopyTo(IBufferWriter<byte> destination, byte[]? value)
    {
        destination.Write(value);
        return value is not null;
    }

    /// <summary>An application that runs without Gossip must not go on with only its own changes.</summary>
    private bool IsPastStart()
    {
        start.ThrowIfFailed();
        return early.AreOver;
    }

    /// <returns>Whether the answer is known here. Once the host is starting, the shared cache can wait for the entries of the others.</returns>
    private bool TryRead(string key, out byte[]? value)
    {
        value = null;
        if (IsPastStart())
        {
            return false;
        }

        if (early.Find(key) is { } change)
        {
            value = change.Value is null || change.Expiry <= time.GetUtcNow() ? null : [.. change.Value];
            return true;
        }

        if (!key.StartsWith(FrameworkCheck.TagPrefix, StringComparison.Ordinal))
        {
            return TryGuessMiss(key);
        }

        // HybridCache asks for this in the background when it is created, so the answer can wait for the start.
        if (IsChosen && key == AllTagsKey)
        {
            return false;
        }

        // HybridCache would remember a miss as "never invalidated". It takes an exception as "invalidated now".
        return early.IsStarting
            ? false
            : throw new MapBehindException("What other instances have invalidated is unknown before the host starts.");
    }

    /// <summary>An application that has chosen the shared cache may rely on the entries of the others, so it is told once.</summary>
    private bool TryGuessMiss(string key)
    {
        bool isGuessed = early.TryGuessMiss(key);
        if (isGuessed && IsChosen && !Interlocked.Exchange(ref _hasLoggedEarlyRead, true))
        {
            ReadTooEarly();
        }

        return isGuessed;
    }

    private EarlyChange ChangeOf(ReadOnlySequence<byte> value, DistributedCacheEntryOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        DateTimeOffset? expiry = new[] { options.AbsoluteExpiration, time.GetUtcNow() + options.AbsoluteExpirationRelativeToNow }.Min();
        return new EarlyChange(value.ToArray(), expiry, options.SlidingExpiration);
    }

    /// <summary>Blocks, because the interface demands synchronous writes.</summary>
    /// <returns>Whether the change is kept.</returns>
    private bool KeepOrWait(string key, EarlyChange change)
    {
        if (early.TryKeep(key, change))
        {
            return true;
        }

        early.WaitAsync(CancellationToken.None).GetAwaiter().GetResult();
        return false;
    }

    private async ValueTask SetLaterAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token)
    {
        await early.WaitAsync(token).ConfigureAwait(false);
        await shared.SetAsync(key, value, options, token).ConfigureAwait(false);
    }

    private async Task RemoveLaterAsync(string key, CancellationToken token)
    {
        await early.WaitAsync(token).ConfigureAwait(false);
        await shared.RemoveAsync(key, token).ConfigureAwait(false);
    }

    [LoggerMessage(
        185,
        LogLevel.Warning,
        "A read of the IDistributedCache came too early, and has found nothing: the host has not started, so the entries of other "
        + "instances are unknown. Read in a hosted service's StartAsync or ExecuteAsync, and not in its constructor or before Run. "
        + "Further early reads are not logged.")]
    private partial void ReadTooEarly();
}
