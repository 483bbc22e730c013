using System.Diagnostics.Metrics;
using Gossip.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Gossip.Hosting.Registry;

/// <summary>The metrics and log messages of the registry. A condition that lasts is logged when it begins, not in every round.</summary>
internal sealed partial class RegistryReport : IDisposable
{
    /// <summary>An outage is over after a minute without a failure, so a registry that comes and goes is logged once.</summary>
    public const int RoundsToRecover = 12;

    /// <summary>An instance that reaches none of the others says so again every five minutes.</summary>
    private const int RoundsToRepeat = 60;

    private readonly ILogger _logger;
    private readonly string _registry;
    private readonly GuardedMeter _meter;
    private readonly GuardedCounter _failures;

    /// <summary>The kinds of failure that were logged in this outage.</summary>
    private readonly HashSet<Type> _causes = [];

    /// <summary>The ids of the entries that were found renewed, and whose instances have been unreached since.</summary>
    private readonly HashSet<string> _renewedApart = [];
    private (string Location, string? Doubt) _located;
    private int _goodRounds;
    private int _roundsUntilRepeat;
    private bool _hasLoggedSkipped;
    private volatile int _alive;
    private volatile int _skipped;

    public RegistryReport(ILogger logger, string registry, GossipOptions node)
    {
        _logger = logger;
        _registry = registry;
        _meter = new GuardedMeter(new MeterOptions("Gossip.Hosting") { Tags = [new("gossip.node", node.NodeName), .. node.MetricTags] });
        _meter.CreateObservableUpDownCounter("gossip.registry.instances", () => _alive, "{instance}", "Other instances that are alive in the registry.");
        _meter.CreateObservableUpDownCounter("gossip.registry.skipped", () => _skipped, "{entry}", "Entries that are damaged or of another format.");
        _failures = new(_meter.CreateCounter<long>("gossip.registry.failures", "{round}", "Rounds in which the registry failed."));
    }

    /// <summary>Reports where the registry is, and why other instances may have another.</summary>
    public void Located(string location, string? doubt)
    {
        if (_located == (location, doubt))
        {
            return;
        }

        _located = (location, doubt);
        if (doubt is null)
        {
            UsesRegistry(location);
        }
        else
        {
            UsesDoubtfulRegistry(location, doubt);
        }
    }

    /// <summary>Reports the rows of other instances.</summary>
    public void Read(IReadOnlyCollection<Sighting> others)
    {
        _alive = others.Count(other => other.IsAlive);
        _skipped = others.Count(other => other.IsSkipped);
        if (_skipped > 0 && !_hasLoggedSkipped)
        {
            _hasLoggedSkipped = true;
            EntriesSkipped(_skipped, _registry);
        }
    }

    /// <summary>Reports whether the node reaches the others.</summary>
    /// <param name="isCutOff">Whether it has tried in vain to join, or has found only newcomers, both before and after the read.</param>
    /// <param name="unreached">The live instances that are not its members.</param>
    /// <param name="explain">Says why.</param>
    public void Reach(bool isCutOff, Sighting[] unreached, Func<string> explain)
    {
        // Only a second renewal proves that an unreached instance runs: one that has just died may have renewed its entry before.
        string[] renewed = [.. unreached.Where(other => other.IsRenewed).Select(other => other.Row.Id)];
        _roundsUntilRepeat = isCutOff ? Math.Max(_roundsUntilRepeat - 1, 0) : 0;
        if (isCutOff && _roundsUntilRepeat == 0 && _renewedApart.Overlaps(renewed))
        {
            _roundsUntilRepeat = RoundsToRepeat;
            ReachesNone(explain());
        }

        _renewedApart.IntersectWith(unreached.Select(other => other.Row.Id));
        _renewedApart.UnionWith(renewed);
    }

    /// <summary>Reports the end of a round.</summary>
    /// <param name="failure">Its first failure, if any.</param>
    /// <param name="isNeeded">Whether the registry has not worked for this instance yet.</param>
    public void Ended(Exception? failure, bool isNeeded)
    {
        if (failure is not null)
        {
            _goodRounds = 0;
            _failures.Add(1);
            if (_causes.Add(failure.GetType()))
            {
                RegistryFailed(isNeeded ? LogLevel.Error : LogLevel.Warning, _registry, failure.Message);
            }
        }
        else if (_causes.Count > 0 && ++_goodRounds == RoundsToRecover)
        {
            _causes.Clear();
            RegistryRecovered(_registry);
        }
    }

    /// <inheritdoc />
    public void Dispose() => _meter.Dispose();

    [LoggerMessage(124, LogLevel.Information, "The entry of this instance stays in the registry until it expires: {Reason}")]
    public partial void NotRemoved(string reason);

    [LoggerMessage(120, LogLevel.Error, "{Explanation}")]
    private partial void ReachesNone(string explanation);

    [LoggerMessage(
        EventId = 121,
        Message = "The registry, {Registry}, failed. Members stay connected, but new instances may not find each other. Retrying without further messages. {Reason}")]
    private partial void RegistryFailed(LogLevel level, string registry, string reason);

    [LoggerMessage(122, LogLevel.Information, "The registry, {Registry}, works again")]
    private partial void RegistryRecovered(string registry);

    [LoggerMessage(123, LogLevel.Warning, "Skipping entries that are damaged, unreadable or of a later format: {Count} in {Registry}")]
    private partial void EntriesSkipped(int count, string registry);

    [LoggerMessage(131, LogLevel.Information, "The registry is {Registry}")]
    private partial void UsesRegistry(string registry);

    [LoggerMessage(132, LogLevel.Warning, "The registry is {Registry}. {Doubt}")]
    private partial void UsesDoubtfulRegistry(string registry, string doubt);
}
