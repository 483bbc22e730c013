using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Forwarding;

/// <summary>Counts the requests that name another instance, and logs those that do not reach it.</summary>
internal sealed partial class ForwardingReport : IDisposable
{
    private readonly GossipOptions _node;
    private readonly ILogger _logger;
    private readonly Meter _meter;
    private readonly Counter<long> _requests;
    private long _loggedAt;
    private long _breakLoggedAt;

    public ForwardingReport(IServiceProvider services)
    {
        _node = services.GetRequiredService<IOptionsMonitor<GossipOptions>>().CurrentValue;
        _logger = services.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.AspNetCore");
        _meter = new Meter(new MeterOptions("Gossip.AspNetCore") { Tags = [new("gossip.node", _node.NodeName), .. _node.MetricTags] });
        _requests = _meter.CreateCounter<long>("gossip.forwarding.requests", "{request}", "Requests that named another instance.");
    }

    public void Forwarded(bool isToSuccessor) => Count(isToSuccessor ? "unknown" : "forwarded");

    /// <param name="obstacle">Why the named instance did not get the request; <see langword="null"/> if no such instance runs.</param>
    public void ServedHere(string? obstacle)
    {
        if (obstacle is null)
        {
            Count("unknown");
        }
        else
        {
            Unreachable(obstacle);
        }
    }

    public void Unreachable(string reason)
    {
        Count("unreachable");
        if (IsDue(ref _loggedAt))
        {
            NotPassedOn(reason);
        }
    }

    public void Broken(string reason)
    {
        Count("broken");
        if (IsDue(ref _breakLoggedAt))
        {
            NotAnswered(reason);
        }
    }

    public void Dispose() => _meter.Dispose();

    private bool IsDue(ref long loggedAt)
    {
        long last = Volatile.Read(ref loggedAt), now = _node.TimeProvider.GetTimestamp();
        return (last == 0 || _node.TimeProvider.GetElapsedTime(last, now) >= _node.Limits.LogInterval) && Interlocked.CompareExchange(ref loggedAt, now, last) == last;
    }

    private void Count(string outcome) => _requests.Add(1, KeyValuePair.Create<string, object?>("gossip.outcome", outcome));

    [LoggerMessage(10, LogLevel.Warning, "A request could not be passed on, so its client has to connect again. {Reason}")]
    private partial void NotPassedOn(string reason);

    [LoggerMessage(11, LogLevel.Warning, "A request that was passed on got no complete response. It may have run, so it is not repeated. {Reason}")]
    private partial void NotAnswered(string reason);
}
