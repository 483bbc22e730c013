using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Services;

/// <summary>The application's services with one replaced, for the factory of another library.</summary>
internal sealed class ServicesWith<TService>(IServiceProvider application, Func<TService> replacement) : IKeyedServiceProvider
{
    public object? GetService(Type serviceType) => serviceType == typeof(TService) ? replacement() : application.GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        serviceKey is null ? GetService(serviceType) : application.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        serviceKey is null ? this.GetRequiredService(serviceType) : application.GetRequiredKeyedService(serviceType, serviceKey);
}
