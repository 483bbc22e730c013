using System.Threading.RateLimiting;

namespace Gossip.RateLimiting.Limiters;

/// <summary>A decision as the framework takes it.</summary>
/// <param name="isAcquired">Whether the permits were granted.</param>
/// <param name="retryAfter">When a refused request will be served, if that is known.</param>
/// <param name="status">The state of the limit, if it is known.</param>
/// <param name="release">Called once, at the disposal.</param>
internal sealed class Lease(bool isAcquired, TimeSpan? retryAfter = null, RateLimitStatus? status = null, Action? release = null) : RateLimitLease
{
    private Action? _release = release;

    /// <summary>The answer where no limit applies.</summary>
    public static Lease Unlimited { get; } = new(isAcquired: true);

    /// <summary>The answer to a caller that cannot wait for a decision. Nothing was counted.</summary>
    public static Lease Undecided { get; } = new(isAcquired: false);

    public override bool IsAcquired => isAcquired;

    public override IEnumerable<string> MetadataNames =>
        new[] { MetadataName.RetryAfter.Name, RateLimitStatus.Metadata.Name }.Where(name => TryGetMetadata(name, out _));

    public override bool TryGetMetadata(string metadataName, out object? metadata)
    {
        metadata = metadataName == MetadataName.RetryAfter.Name ? retryAfter : metadataName == RateLimitStatus.Metadata.Name ? status : null;
        return metadata is not null;
    }

    protected override void Dispose(bool disposing)
    {
        Interlocked.Exchange(ref _release, null)?.Invoke();
        base.Dispose(disposing);
    }
}
