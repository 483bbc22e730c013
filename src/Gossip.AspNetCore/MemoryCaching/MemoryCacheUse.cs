using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Gossip.AspNetCore.Services;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.MemoryCaching;

/// <summary>Says in the start message that the application uses an <see cref="IMemoryCache"/> whose removals stay local.</summary>
internal static class MemoryCacheUse
{
    private const string Offer =
        "IMemoryCache. To make Remove hold on all instances, set Gossip:Share:MemoryCache to true. The crash of another instance then "
        + "empties this cache, except for entries with the priority NeverRemove.";

    private const string OwnCache =
        "IMemoryCache: the application has registered its own. Gossip:Share:MemoryCache works only with that of AddMemoryCache().";

    /// <summary>How the full names of the assemblies begin whose use of the cache is not the application's.</summary>
    private static readonly string[] Ignored = ["System.", "Microsoft.", "ZiggyCreatures.", "Gossip.AspNetCore,", "Gossip.Caching.Hybrid,"];

    /// <returns>The line; <see langword="null"/> if there is nothing to say.</returns>
    public static string? Describe(IServiceCollection services, bool isOn, IEnumerable<Assembly> loaded)
    {
        if (services.Find(typeof(IMemoryCache)) is not { } cache)
        {
            return null;
        }

        if (!MemoryCacheSetup.IsDefault(cache))
        {
            return OwnCache;
        }

        return !isOn && IsUsed(services, loaded) ? Offer : null;
    }

    /// <summary>
    /// <c>AddHybridCache</c> adds a memory cache too. Then only the code shows another use: controllers and views are no services.
    /// </summary>
    private static bool IsUsed(IServiceCollection services, IEnumerable<Assembly> loaded) =>
        services.All(service => service.ServiceType != typeof(HybridCache)) || loaded.Any(Uses);

    private static bool Uses(Assembly assembly)
    {
        if (assembly.IsDynamic || Array.Exists(Ignored, assembly.HasPrefix))
        {
            return false;
        }

        return MayReferenceCaching(assembly) && assembly.MayUse("IMemoryCache"u8);
    }

    /// <summary>Saves reading all the metadata of large libraries from the disk.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming removes only references that no code uses.")]
    private static bool MayReferenceCaching(Assembly assembly) =>
        !RuntimeFeature.IsDynamicCodeSupported
        || Array.Exists(assembly.GetReferencedAssemblies(), name => name.Name == "Microsoft.Extensions.Caching.Abstractions");
}
