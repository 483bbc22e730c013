using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Sharing;

/// <summary>Finds what stays local to each instance until the application changes its code. Each finding ends with its cure.</summary>
internal static class LocalParts
{
    private const int MostNames = 5;

    /// <returns>A sentence or two for each, with what changes it.</returns>
    public static IEnumerable<string> Find(IServiceCollection services, string application)
    {
        if (UsesMemoryCache(services, application))
        {
            yield return "IMemoryCache. For entries that a change must remove everywhere, use AddHybridCache().";
        }

        if (BackgroundServices(services, application) is [var first, ..] names)
        {
            yield return $"{string.Join(", ", names.Take(MostNames))}{(names.Length > MostNames ? $" and {names.Length - MostNames} more" : "")}: "
                + $"{(names.Length == 1 ? "runs" : "run")} on every instance. To run on one, use AddHostedServiceOnOneInstance<{first}>().";
        }
    }

    public static bool HasRateLimits(IServiceCollection services) => services.Find(typeof(IConfigureOptions<RateLimiterOptions>)) is not null;

    /// <summary><c>AddHybridCache</c> adds a memory cache too. Then only a constructor shows that the application uses it.</summary>
    private static bool UsesMemoryCache(IServiceCollection services, string application) =>
        services.Find(typeof(IMemoryCache)) is not null
        && (services.All(service => service.ServiceType != typeof(HybridCache)) || services.Any(service =>
            !service.IsKeyedService && service.ImplementationType is { } type && IsOf(application, type)
            && service.ImplementationType.GetConstructors().SelectMany(constructor => constructor.GetParameters()).Any(parameter => parameter.ParameterType == typeof(IMemoryCache))));

    private static string[] BackgroundServices(IServiceCollection services, string application) =>
    [
        .. from service in services
           where service.ServiceType == typeof(IHostedService)
           let type = service.Origin()
           where type.IsSubclassOf(typeof(BackgroundService)) && IsOf(application, type)
           select type.Name,
    ];

    /// <summary>The assemblies of "Shop.Web" are taken to be "Shop" and "Shop.*".</summary>
    private static bool IsOf(string application, Type type) => type.Assembly.FullName?.Split('.', ',')[0] == application.Split('.')[0];
}
