using System.Threading.RateLimiting;

namespace Gossip.RateLimiting;

/// <summary>The state of a shared rate limit after one decision, for headers such as <c>X-RateLimit-Remaining</c>.</summary>
public sealed class RateLimitStatus
{
    internal RateLimitStatus(int limit, int remaining, TimeSpan resetAfter) => (Limit, Remaining, ResetAfter) = (limit, remaining, resetAfter);

    /// <summary>The name under which a lease has its status: <c>lease.TryGetMetadata(RateLimitStatus.Metadata, out var status)</c>.</summary>
    public static MetadataName<RateLimitStatus> Metadata { get; } = MetadataName.Create<RateLimitStatus>("GOSSIP_STATUS");

    /// <summary>The <c>PermitLimit</c> or <c>TokenLimit</c>.</summary>
    public int Limit { get; }

    /// <summary>The permits that are free, for all instances together.</summary>
    public int Remaining { get; }

    /// <summary>The time until all permits are free again, rounded up to whole seconds.</summary>
    public TimeSpan ResetAfter { get; }
}
