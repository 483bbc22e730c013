using Gossip.Caching.Distributed.Store;
using Gossip.Hosting;
using Gossip.Hosting.Order;
using Gossip.Messaging;
using Gossip.Scheduling;

namespace Gossip.Caching.Distributed;

/// <summary>Keeps a <see cref="LossRecord"/> current, and reports the one that an earlier run has left.</summary>
/// <param name="open">Returns the parts, once the host has started.</param>
/// <param name="choose">Returns the record; <see langword="null"/> if none is needed.</param>
internal sealed class LossReporter(Func<CacheParts> open, Func<CacheParts, LossRecord?> choose)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Until the map is first served. A kill before the report would leave the loss unreported.</summary>
    private static readonly TimeSpan IntervalAtStart = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan TimeToStop = TimeSpan.FromSeconds(2);

    /// <summary>An instance that starts without finding this one removes the record. So it is looked for again after this time.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private CacheParts? _parts;
    private LossRecord? _record;

    /// <summary>It is <see langword="null"/> if the host has started before the map could be served.</summary>
    private bool? _wasEmptyAtStart;

    /// <summary>Whether a record in the registry may be of this run.</summary>
    private bool _mayHaveRecorded;

    /// <summary>Whether the registry says that there are entries; <see langword="null"/> until it has answered.</summary>
    private bool? _isRecorded;

    /// <summary>The timestamp at which the registry was last asked.</summary>
    private long _asked;

    /// <summary>The <see cref="StoreParts.Admissions"/> when the entries were last seen in the store.</summary>
    private int _admissions;
    private bool _isFailing;

    /// <summary>Whether the record of an earlier run is gone, and no later round would have any work.</summary>
    private bool IsFinished => _isRecorded == false && _record!.IsNeverDue && _parts!.Store is null;

    public void AddSteps(HostedPart part)
    {
        part.On(HostStep.StartWork, () => Start(part));
        part.On(HostStep.StopWork, cancellationToken => StopAsync(part, cancellationToken));
    }

    private void Start(HostedPart part)
    {
        _parts = open();
        _record = choose(_parts);
        _wasEmptyAtStart = _parts.Memory.Map is { IsBehind: false } map ? map.Count == 0 : null;
        if (_record is not null)
        {
            part.StartLoop("notes in the registry where the cache's entries are", RunAsync);
        }
    }

    private async Task StopAsync(HostedPart part, CancellationToken cancellationToken)
    {
        await part.StopLoopsAsync(cancellationToken);
        if (_record is not null && !_isFailing)
        {
            using CancellationTokenSource deadline = _parts!.Context.Time.CreateTimeout(TimeToStop);
            await RecordAsync(mustCheck: true, deadline.Token);
        }
    }

    private async Task RunAsync(CancellationToken stoppingToken)
    {
        await Task.Yield(); // a registry that blocks must not hold up the start
        while (!stoppingToken.IsCancellationRequested)
        {
            await RecordAsync(mustCheck: _parts!.Context.Time.GetElapsedTime(_asked) >= CheckInterval, stoppingToken);
            if (IsFinished)
            {
                return;
            }

            TimeSpan interval = _parts.Memory.Map.StartedEmpty is null ? IntervalAtStart : Interval;
            await Task.Delay(_isFailing ? AfterFailure : interval, _parts.Context.Time, stoppingToken);
        }
    }

    private async Task RecordAsync(bool mustCheck, CancellationToken cancellationToken)
    {
        (ReplicatedMap<ReadOnlyMemory<byte>> map, RegistryStorage registry, StoreLog log) = (_parts!.Memory.Map, _record!.Registry, _parts.Context.Log);
        if (_parts.Store is { Admissions: var admissions, HasEntries: true } && admissions != _admissions)
        {
            // An instance without the store has changed the record. It may have come and gone between two rounds.
            _admissions = admissions;
            _isRecorded = null;
        }

        bool hasEntries = _record.IsDue();
        bool hasWork = hasEntries != _isRecorded || (hasEntries && mustCheck);
        bool isServed = map is { IsBehind: false, StartedEmpty: not null };
        if (!isServed || !hasWork)
        {
            return;
        }

        try
        {
            _asked = _parts.Context.Time.GetTimestamp();
            IReadOnlyList<RegistryDocument> records = await registry.ReadAsync(cancellationToken);
            bool mayHaveLostEntries = !_mayHaveRecorded && (_wasEmptyAtStart ?? map.StartedEmpty) == true;
            if (mayHaveLostEntries && records.Any(IsOfEarlierRun))
            {
                _record.Report();
            }

            _mayHaveRecorded = true;
            hasEntries = _record.IsDue(); // the first entry may have come meanwhile
            if (!hasEntries)
            {
                await RemoveAsync(records);
            }
            else if (records.Count == 0)
            {
                await registry.AddAsync(LossRecord.Write(_parts.Context.Messenger.InstanceId), cancellationToken);
            }

            (_isRecorded, _isFailing) = (hasEntries, false);
        }
        catch (Exception exception)
        {
            if (!cancellationToken.IsCancellationRequested && !_isFailing)
            {
                // A record that is found later may be of this run.
                (_isFailing, _mayHaveRecorded) = (true, true);
                log.LossNotRecorded(registry.Description, exception.Message);
            }
        }

        async Task RemoveAsync(IEnumerable<RegistryDocument> records)
        {
            foreach (RegistryDocument record in records)
            {
                await registry.RemoveAsync(record, cancellationToken);
            }
        }
    }

    /// <summary>An instance that has started together with this one may have added its record already.</summary>
    private bool IsOfEarlierRun(RegistryDocument record) =>
        LossRecord.ReadInstance(record.Content.Span) is not { } instance
        || _parts!.Context.Messenger.GetInstanceState(instance) == MessengerState.Stopped;
}
