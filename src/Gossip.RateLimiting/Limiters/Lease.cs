using System.Threading.RateLimiting;
using Gossip.RateLimiting.Counting;

namespace Gossip.RateLimiting.Limiters;

/// <summary>A decision as the framework takes it. Permits come back with time, so disposing does nothing.</summary>
internal sealed class Lease(bool isAcquired, TimeSpan? retryAfter) : RateLimitLease
{
    private static readonly Lease Granted = new(isAcquired: true, retryAfter: null);

    /// <summary>The answer to a caller that cannot wait for a decision. Nothing was counted.</summary>
    public static Lease Undecided { get; } = new(isAcquired: false, retryAfter: null);

    public override bool IsAcquired => isAcquired;

    public override IEnumerable<string> MetadataNames => retryAfter is null ? [] : [MetadataName.RetryAfter.Name];

    public static Lease Of(Decision decision) => decision.IsGranted ? Granted : new Lease(isAcquired: false, decision.RetryAfter);

    public override bool TryGetMetadata(string metadataName, out object? metadata) =>
        (metadata = metadataName == MetadataName.RetryAfter.Name ? retryAfter : null) is not null;
}
