using Gossip.Hosting;
using Gossip.Hosting.Order;
using Microsoft.Extensions.Logging;

namespace Gossip.ServiceDiscovery.Publishing;

/// <summary>
/// Publishes the services of this node after everything in the host has started, including servers. Publishes them again when the application
/// replaces the node's metadata. Removes them only while health checks fail, because the node leaves before any service stops.
/// </summary>
internal sealed class ServicePublisher(
    IServiceProvider services, IClusterAccessor accessor, IEnumerable<IPublicationSource> sources, HealthGate? health, ILoggerFactory loggers)
{
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isWithdrawn;

    /// <summary>Whether the metadata may lag behind <see cref="_isWithdrawn"/>. It stays set if the loop fails meanwhile.</summary>
    private bool _isChangeDue;

    public void AddSteps(HostedPart part)
    {
        part.On(HostStep.Publish, cancellationToken => StartAsync(part, cancellationToken));
        part.On(HostStep.PrepareToLeave, part.StopLoopsAsync);
    }

    private async Task StartAsync(HostedPart part, CancellationToken cancellationToken)
    {
        try
        {
            await PublishAsync(part, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The host may be told to stop while it starts. The node has left then, and nothing is left to publish.
            if (!cancellationToken.IsCancellationRequested && accessor.Current is not ({ Completion.IsCompleted: true } or { LocalMember.State: MemberState.Left }))
            {
                throw;
            }
        }
    }

    private async Task PublishAsync(HostedPart part, CancellationToken cancellationToken)
    {
        Cluster cluster = await accessor.WaitUntilStartedAsync(cancellationToken).ConfigureAwait(false);
        PublishedEndpoint[] endpoints = [.. sources.SelectMany(source => source.Resolve(services, cluster.LocalMember))];
        if (endpoints.Length == 0)
        {
            return;
        }

        _isWithdrawn = health is not null && !await health.IsOpenAsync(cancellationToken).ConfigureAwait(false);
        if (health?.Failure is { } failure)
        {
            new DiscoveryLog(loggers).HealthChanged(failure, "withdrawn");
        }

        if (!_isWithdrawn)
        {
            await cluster.ChangeMetadataAsync(metadata => ServiceRecord.Write(metadata.Span, endpoints), cancellationToken).ConfigureAwait(false);
        }

        part.StartLoop("keeps the services published", stopping => FollowMetadataAsync(cluster, endpoints, stopping));
        if (health is not null)
        {
            part.StartLoop("withdraws unhealthy services", stopping => FollowHealthAsync(health, cluster, endpoints, stopping));
        }
    }

    /// <summary>The cluster's own check usually fails until the node has joined. So the join brings one more check.</summary>
    private async Task FollowHealthAsync(HealthGate gate, Cluster cluster, PublishedEndpoint[] endpoints, CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(gate.Interval);
        bool awaitsJoin = true;
        while (true)
        {
            Task tick = timer.WaitForNextTickAsync(stopping).AsTask();
            if (awaitsJoin && await Task.WhenAny(tick, _joined.Task).ConfigureAwait(false) != tick)
            {
                awaitsJoin = false;
                await CheckHealthAsync(gate, cluster, endpoints, stopping).ConfigureAwait(false);
            }

            await tick.ConfigureAwait(false);
            await CheckHealthAsync(gate, cluster, endpoints, stopping).ConfigureAwait(false);
        }
    }

    private async Task CheckHealthAsync(HealthGate gate, Cluster cluster, PublishedEndpoint[] endpoints, CancellationToken stopping)
    {
        bool isWithdrawn = !await gate.IsOpenAsync(stopping).ConfigureAwait(false);
        if (isWithdrawn != _isWithdrawn)
        {
            _isWithdrawn = isWithdrawn;
            new DiscoveryLog(loggers).HealthChanged(gate.Failure, isWithdrawn ? "withdrawn" : "published again");
            _isChangeDue = true;
        }

        if (_isChangeDue)
        {
            await RepeatAsync(cluster, endpoints, stopping).ConfigureAwait(false);
            _isChangeDue = false;
        }
    }

    private async Task FollowMetadataAsync(Cluster cluster, PublishedEndpoint[] endpoints, CancellationToken stopping)
    {
        await foreach (NodeEvent change in cluster.WatchAsync(stopping).ConfigureAwait(false))
        {
            bool isLocal = string.Equals(change.Member.Name, cluster.LocalMember.Name, StringComparison.Ordinal);
            if (!isLocal)
            {
                // Cluster.WaitForJoinAsync would also make the node ask for the application's state.
                _joined.TrySetResult();
            }
            else if (!_isWithdrawn && !IsPublished(change.Member.Metadata))
            {
                await RepeatAsync(cluster, endpoints, stopping).ConfigureAwait(false);
            }
        }
    }

    private async Task RepeatAsync(Cluster cluster, PublishedEndpoint[] endpoints, CancellationToken stopping)
    {
        try
        {
            await cluster.ChangeMetadataAsync(
                metadata => _isWithdrawn ? ServiceRecord.Write(metadata.Span, []) : IsPublished(metadata) ? metadata : ServiceRecord.Write(metadata.Span, endpoints),
                stopping).ConfigureAwait(false);
        }
        catch (ArgumentException exception)
        {
            new DiscoveryLog(loggers).NoRoom(exception);
        }
        catch (InvalidOperationException) when (cluster.LocalMember.State == MemberState.Left)
        {
            return; // its services have gone with it
        }
    }

    /// <summary>
    /// Whether the metadata contains any services. They may differ from the published ones, because an application can write its own record.
    /// </summary>
    private static bool IsPublished(ReadOnlyMemory<byte> metadata) => ServiceRecord.Read(metadata.Span).Count > 0;
}
