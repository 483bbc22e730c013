using System.Diagnostics;
using Gossip.AspNetCore.Checks;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Wiring;

/// <summary>
/// Runs an action when a builder has all its services, and no container has seen them yet. It uses the event through which test factories reach a
/// builder. <c>ConfigureContainer</c> would not do: it runs after a third-party container has copied the services, and before those of a test are added.
/// </summary>
internal sealed class BuildHook : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private readonly IDictionary<object, object> _properties;
    private readonly Action<HostBuilderContext, IServiceCollection, bool> _action;
    private readonly IDisposable _listening;

    /// <param name="properties">The properties of the builder, by which it is recognised.</param>
    /// <param name="action">The action. Its last argument says whether another listener, such as a test factory, has added services.</param>
    public BuildHook(IDictionary<object, object> properties, Action<HostBuilderContext, IServiceCollection, bool> action)
    {
        (_properties, _action) = (properties, action);
        _listening = DiagnosticListener.AllListeners.Subscribe(this);
    }

    public bool HasRun { get; private set; }

    /// <summary>The services of the builder, once it has them. A <see cref="HostBuilder"/> creates them after the event.</summary>
    public IServiceCollection? Services { get; set; }

    /// <summary>Each build has a listener of its own, and disposing that ends the subscription.</summary>
    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting")
        {
            _ = value.Subscribe(this);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: "HostBuilding", Value: IHostBuilder host } && ReferenceEquals(host.Properties, _properties))
        {
            _listening.Dispose();
            int? count = Services?.Count;
            host.ConfigureServices((context, services) =>
            {
                if (!HasRun)
                {
                    HasRun = true;
                    ContainerCheck.Run(host);
                    _action(context, services, count is null ? HasSecondServer(services) : services.Count != count);
                }
            });
        }
    }

    public void OnCompleted()
    {
    }

    public void OnError(Exception error)
    {
    }

    /// <summary>Where services cannot be counted before a test factory adds its own, it shows by the server that it puts over that of the application.</summary>
    private static bool HasSecondServer(IServiceCollection services) => services.Count(service => service.ServiceType == typeof(IServer)) > 1;
}
