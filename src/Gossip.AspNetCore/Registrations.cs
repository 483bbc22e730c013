using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore;

/// <summary>Tells what an application has registered, without creating it.</summary>
internal static class Registrations
{
    /// <summary>Returns the registration that is in effect for a service without a key.</summary>
    public static ServiceDescriptor? Find(this IServiceCollection services, Type type) =>
        services.LastOrDefault(service => service.ServiceType == type && !service.IsKeyedService);

    /// <summary>Returns the type of a service, or for a factory the type whose code creates it.</summary>
    public static Type Origin(this ServiceDescriptor service) =>
        (service.IsKeyedService
            ? service.KeyedImplementationType ?? (service.KeyedImplementationInstance ?? service.KeyedImplementationFactory?.Target)?.GetType()
            : service.ImplementationType ?? (service.ImplementationInstance ?? service.ImplementationFactory?.Target)?.GetType())
        ?? typeof(object);

    /// <summary>Whether a service comes from the assembly of a type.</summary>
    public static bool IsFromAssemblyOf(this ServiceDescriptor service, Type type) => service.Origin().Assembly == type.Assembly;
}
