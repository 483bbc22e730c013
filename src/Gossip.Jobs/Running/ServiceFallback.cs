using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Gossip.Jobs.Running;

/// <summary>Registers a job's service for the case that the application does not.</summary>
internal static class ServiceFallback
{
    public static void Add<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService>(
        IServiceCollection services)
        where TService : class
    {
        bool isRegistered = services.Any(service => service.ServiceType == typeof(TService) && !service.IsKeyedService);
        if (isRegistered)
        {
            return;
        }

        if (typeof(TService).GetConstructors().Any(NeedsContainer))
        {
            services.TryAddKeyedScoped<TService>(ServiceWork.Key);
            return;
        }

        // A container does not validate a factory. The application may still register the service, with arguments that are no services.
        services.TryAddKeyedScoped(ServiceWork.Key, (provider, _) => ActivatorUtilities.CreateInstance<TService>(provider));
    }

    /// <summary>Whether <see cref="ActivatorUtilities"/> would treat a constructor otherwise than a container does.</summary>
    private static bool NeedsContainer(ConstructorInfo constructor) =>
        constructor.IsDefined(typeof(ActivatorUtilitiesConstructorAttribute)) || constructor.GetParameters().Any(NeedsKey);

    private static bool NeedsKey(ParameterInfo parameter) =>
        parameter.IsDefined(typeof(ServiceKeyAttribute))
        || parameter.GetCustomAttribute<FromKeyedServicesAttribute>() is { LookupMode: ServiceKeyLookupMode.InheritKey };
}
