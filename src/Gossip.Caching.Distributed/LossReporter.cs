using Gossip.Caching.Distributed.Store;
using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Distributed;

/// <summary>
/// Tells of a loss where there is a registry, but no folder to save to. The registry has an empty document while memory has entries. An instance that starts
/// empty and finds one knows that all copies have ended.
/// </summary>
/// <param name="open">Returns the parts, once the host has started.</param>
internal sealed class LossReporter(Func<CacheParts> open) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TimeToStop = TimeSpan.FromSeconds(2);

    private CacheParts? _parts;
    private bool? _hasStartedEmpty;

    /// <summary>Whether the registry says that there are entries; <see langword="null"/> until it has answered.</summary>
    private bool? _isRecorded;
    private bool _isFailing;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _parts = open();
        _hasStartedEmpty = _parts.Memory.Map is { IsBehind: false } map ? map.Count == 0 : null;
        return _parts.LossRecord is null ? Task.CompletedTask : base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        if (_parts?.LossRecord is not null && !_isFailing)
        {
            using var deadline = new CancellationTokenSource(TimeToStop, _parts.Context.Time);
            await RecordAsync(deadline.Token).ConfigureAwait(false);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            await RecordAsync(stoppingToken).ConfigureAwait(false);
            await Task.Delay(_isFailing ? AfterFailure : Interval, _parts!.Context.Time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RecordAsync(CancellationToken cancellationToken)
    {
        (ReplicatedMap<ReadOnlyMemory<byte>> map, RegistryStorage registry, StoreLog log) = (_parts!.Memory.Map, _parts.LossRecord!, _parts.Context.Log);
        bool hasEntries = map.Count > 0;
        if (map.IsBehind || hasEntries == _isRecorded)
        {
            return;
        }

        try
        {
            _hasStartedEmpty ??= !hasEntries;
            IReadOnlyList<RegistryDocument> records = await registry.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (_hasStartedEmpty == true && records.Count > 0)
            {
                log.Lost();
            }

            _hasStartedEmpty = false;
            await (!hasEntries ? RemoveAsync(records) : records.Count == 0 ? registry.AddAsync(default, cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
            (_isRecorded, _isFailing) = (hasEntries, false);
        }
        catch (Exception exception)
        {
            if (!cancellationToken.IsCancellationRequested && !_isFailing)
            {
                // A record that is found later may be of this run.
                (_isFailing, _hasStartedEmpty) = (true, false);
                log.LossNotRecorded(registry.Description, exception.Message);
            }
        }

        async Task RemoveAsync(IEnumerable<RegistryDocument> records)
        {
            foreach (RegistryDocument record in records)
            {
                await registry.RemoveAsync(record, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
