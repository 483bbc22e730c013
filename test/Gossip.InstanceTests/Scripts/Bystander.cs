using Gossip.InstanceTests.World;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.InstanceTests.Scripts;

/// <summary>A visitor whose session is written once and then only read, so that memory can answer without the store.</summary>
internal static class Bystander
{
    public const string Key = "bystander";

    private static readonly DistributedCacheEntryOptions Session = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    public static Task WriteAsync(Instance instance) => instance.Cache.SetStringAsync(Key, "the session", Session);

    /// <summary>Traces the answer, or that there is none within a second.</summary>
    public static async Task ReadAsync(Instance instance, Site site)
    {
        try
        {
            site.Trace(instance, $"recalls {await instance.Cache.GetStringAsync(Key).WaitAsync(TimeSpan.FromSeconds(1), site.Clock)}");
        }
        catch (Exception exception) when (exception is IOException or TimeoutException)
        {
            site.Trace(instance, $"cannot recall: {exception.Message}");
        }
    }
}
