using Gossip.Caching.Distributed.Store;
using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Distributed;

/// <summary>An empty document of the registry, which says that the entries are in a place that the next start may not have.</summary>
/// <param name="Registry">Keeps the document.</param>
/// <param name="IsDue">Tells whether they are in that place now.</param>
/// <param name="Report">Called if an instance starts empty, and finds the document.</param>
internal sealed record LossRecord(RegistryStorage Registry, Func<bool> IsDue, Action Report);

/// <summary>Keeps a <see cref="LossRecord"/> current, and reports the one that an earlier run has left.</summary>
/// <param name="open">Returns the parts, once the host has started.</param>
/// <param name="choose">Returns the record; <see langword="null"/> if none is needed.</param>
internal sealed class LossReporter(Func<CacheParts> open, Func<CacheParts, LossRecord?> choose) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TimeToStop = TimeSpan.FromSeconds(2);

    private CacheParts? _parts;
    private LossRecord? _record;
    private bool? _hasStartedEmpty;

    /// <summary>Whether the registry says that there are entries; <see langword="null"/> until it has answered.</summary>
    private bool? _isRecorded;
    private bool _isFailing;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _parts = open();
        _record = choose(_parts);
        _hasStartedEmpty = _parts.Memory.Map is { IsBehind: false } map ? map.Count == 0 : null;
        return _record is null ? Task.CompletedTask : base.StartAsync(cancellationToken);
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        if (_record is not null && !_isFailing)
        {
            using var deadline = new CancellationTokenSource(TimeToStop, _parts!.Context.Time);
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
        (ReplicatedMap<ReadOnlyMemory<byte>> map, RegistryStorage registry, StoreLog log) = (_parts!.Memory.Map, _record!.Registry, _parts.Context.Log);
        bool hasEntries = _record.IsDue();
        if (map.IsBehind || hasEntries == _isRecorded)
        {
            return;
        }

        try
        {
            _hasStartedEmpty ??= map.Count == 0;
            IReadOnlyList<RegistryDocument> records = await registry.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (_hasStartedEmpty == true && records.Count > 0)
            {
                _record.Report();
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
