using Microsoft.AspNetCore.Http;

namespace Gossip.RateLimiting.Limiters;

/// <summary>Carries the status of a limit to its request. The middleware gives a limiter no request, and the application no granted lease.</summary>
internal sealed class CurrentRequest
{
    private readonly AsyncLocal<Feature?> _current = new();

    /// <summary>Applies until the asynchronous method that calls this returns.</summary>
    public void Begin(HttpContext context)
    {
        Feature feature = context.Features.Get<Feature>() ?? new Feature();
        context.Features.Set(feature);
        _current.Value = feature;
    }

    public void Note(RateLimitStatus status, bool isGranted)
    {
        if (_current.Value is { } feature && (!isGranted || feature.Status is null || status.Remaining < feature.Status.Remaining))
        {
            feature.Status = status;
        }
    }

    internal sealed class Feature
    {
        public RateLimitStatus? Status { get; set; }
    }
}
