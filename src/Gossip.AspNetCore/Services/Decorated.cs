using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Services;

/// <summary>
/// A part whose decorators take what they wrap from the container, under a key. Scrutor's do, and so does a class with
/// <see cref="FromKeyedServicesAttribute"/>. They are set aside while Gossip decides about the part, and then wrap the result.
/// Scrutor 4.2 has no keys, and registers the wrapped service under an object that stands in for its type.
/// </summary>
/// <param name="Chain">The registrations, from the outermost decorator to the wrapped service.</param>
/// <param name="Plain">The wrapped service, without its key.</param>
internal sealed record Decorated(IReadOnlyList<ServiceDescriptor> Chain, ServiceDescriptor Plain)
{
    /// <returns>The part; <see langword="null"/> if it has no such decorator.</returns>
    public static Decorated? Find(IServiceCollection services, Type part)
    {
        if (services.Find(part) is not { } plain)
        {
            return null;
        }

        List<ServiceDescriptor> chain = [plain];
        while (FindWrapped(services, plain) is { } wrapped && !chain.Contains(wrapped) && WithoutKey(wrapped, part) is { } next)
        {
            chain.Add(wrapped);
            plain = next;
        }

        return chain.Count > 1 ? new Decorated(chain, plain) : null;
    }

    public void SetAside(IServiceCollection services)
    {
        services[services.IndexOf(Chain[0])] = Plain;
        foreach (ServiceDescriptor inner in Chain.Skip(1))
        {
            services.Remove(inner);
        }
    }

    /// <summary>
    /// Puts the decorators around what has taken the place of the wrapped service. Gossip's parts are created by factories.
    /// </summary>
    public void Restore(IServiceCollection services)
    {
        ServiceDescriptor current = services.Find(Plain.ServiceType)!;
        ServiceDescriptor innermost = current == Plain
            ? Chain[^1]
            : new(Chain[^1].ServiceType, Chain[^1].ServiceKey, (provider, _) => current.ImplementationFactory!(provider), current.Lifetime);
        int index = services.IndexOf(current);
        services.RemoveAt(index);
        foreach (ServiceDescriptor service in Chain.SkipLast(1).Append(innermost))
        {
            services.Insert(index, service);
        }
    }

    /// <summary>A class that takes several services of the type is no decorator, but has levels of its own.</summary>
    private static ServiceDescriptor? FindWrapped(IServiceCollection services, ServiceDescriptor decorator)
    {
        if (Captured(decorator.ImplementationFactory).OfType<Type>().FirstOrDefault(IsOfScrutor) is { } standIn)
        {
            return services.LastOrDefault(service => ReferenceEquals(service.ServiceType, standIn));
        }

        object?[] keys = decorator.ImplementationType?.GetConstructors() is [var constructor]
            ? [.. from parameter in constructor.GetParameters()
                  where parameter.ParameterType.IsAssignableTo(decorator.ServiceType)
                  select parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key]
            : [.. Captured(decorator.ImplementationFactory).OfType<string>()];
        return keys is [{ } key]
            ? services.LastOrDefault(service => service.ServiceType == decorator.ServiceType && key.Equals(service.ServiceKey))
            : null;
    }

    private static ServiceDescriptor? WithoutKey(ServiceDescriptor service, Type part)
    {
        if ((service.IsKeyedService ? service.KeyedImplementationType : service.ImplementationType) is { } type)
        {
            return new(part, type, service.Lifetime);
        }

        if ((service.IsKeyedService ? service.KeyedImplementationInstance : service.ImplementationInstance) is { } instance)
        {
            return new(part, instance);
        }

        Func<IServiceProvider, object>? create = service.IsKeyedService
            ? Captured(service.KeyedImplementationFactory).OfType<Func<IServiceProvider, object>>().FirstOrDefault()
            : service.ImplementationFactory;
        return create is null ? null : new(part, create, service.Lifetime);
    }

    private static bool IsOfScrutor(object value) => value.GetType().Assembly.GetName().Name == "Scrutor";

    /// <summary>
    /// Returns what a factory of Scrutor holds. It has the key, or the factory that it has moved under a key, nowhere else.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the fields, the decorator is left as it is.")]
    private static IEnumerable<object?> Captured(Delegate? factory)
    {
        if (factory?.Target is not { } closure)
        {
            return [];
        }

        if (closure.GetType().Assembly != typeof(ServiceDescriptor).Assembly && !IsOfScrutor(closure))
        {
            return [];
        }

        FieldInfo[] fields = closure.GetType().GetFields(BindingFlags.Instance | BindingFlags.Public);
        object?[] values = [.. fields.Select(field => field.GetValue(closure))];
        return values.Concat(values.OfType<Delegate>().SelectMany(Captured));
    }
}
