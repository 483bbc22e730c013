using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Gossip.AspNetCore.Services;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Checks;

/// <summary>Explains why an application cannot be built with an adapter for Castle Windsor that knows no keyed services.</summary>
internal static class ContainerCheck
{
    /// <exception cref="InvalidOperationException">The builder has such an adapter.</exception>
    public static void Run(IHostBuilder builder)
    {
        // An application may also load the adapter for a second container, which gets none of Gossip's services.
        if (Array.Exists(AppDomain.CurrentDomain.GetAssemblies(), LacksKeys) && FindFactory(builder, seen: []) is { } factory)
        {
            throw new InvalidOperationException(
                $"Gossip needs keyed services, and the container of {factory} does not support them. Use the framework's container, "
                + "Autofac or Lamar, or remove AddGossip().");
        }
    }

    private static bool LacksKeys(Assembly assembly) => assembly.HasPrefix("Castle.Windsor.") && !assembly.MayUse("KeyedService"u8);

    /// <summary>A builder does not show the factory of its container. Each kind keeps it behind other adapters and closures.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the fields, the container's own exception remains.")]
    private static Type? FindFactory(object? holder, HashSet<object> seen)
    {
        if (holder is Delegate method)
        {
            return FindFactory(method.Target, seen);
        }

        if (holder is null)
        {
            return null;
        }

        Type type = holder.GetType();
        if (LacksKeys(type.Assembly))
        {
            return type;
        }

        bool isOfBuilder = type.Assembly == typeof(HostBuilder).Assembly || type.Assembly.HasPrefix("Microsoft.AspNetCore,");
        if (!isOfBuilder || !seen.Add(holder))
        {
            return null;
        }

        FieldInfo[] fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic);
        return fields.Select(field => FindFactory(field.GetValue(holder), seen)).FirstOrDefault(found => found is not null);
    }
}
