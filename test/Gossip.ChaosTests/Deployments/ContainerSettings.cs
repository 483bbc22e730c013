namespace Gossip.ChaosTests.Deployments;

/// <summary>How a platform runs one container.</summary>
/// <param name="Variables">Its environment. The value of <c>GOSSIP_KEY</c> is replaced by the key.</param>
/// <param name="Grace">The time between the signal to stop and <c>SIGKILL</c>.</param>
internal sealed record ContainerSettings(IReadOnlyDictionary<string, string> Variables, TimeSpan Grace)
{
    public string? HostName { get; init; }

    /// <summary>The path of the volume that all containers share.</summary>
    public string? Volume { get; init; }

    /// <summary>The health check. Without one, the container counts as ready as soon as it runs.</summary>
    public Func<Container, Task<bool>>? Check { get; init; }

    public TimeSpan CheckInterval { get; init; }

    /// <summary>Whether the service's name in DNS lists the container only while it gets requests.</summary>
    public bool IsListedOnlyWhenReady { get; init; }

    public string StopSignal { get; init; } = "SIGTERM";

    /// <summary>For how long before the signal it gets no more requests.</summary>
    public TimeSpan QuietBeforeSignal { get; init; }

    /// <summary>For how long after the signal it still gets requests, unless it exits.</summary>
    public TimeSpan RequestsAfterSignal { get; init; }
}
