using System.Diagnostics;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore;

/// <summary>
/// Runs an action when a builder has all its services, and no container has seen them yet. It uses the event through which test factories reach a
/// builder. <c>ConfigureContainer</c> would not do: it runs after a third-party container has copied the services, and before those of a test are added.
/// </summary>
internal sealed class BuildHook : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private readonly IHostApplicationBuilder _builder;
    private readonly Action<bool> _action;
    private readonly IDisposable _listening;

    /// <param name="builder">The builder.</param>
    /// <param name="action">The action. Its argument says whether another listener, such as a test factory, has added services.</param>
    public BuildHook(IHostApplicationBuilder builder, Action<bool> action)
    {
        (_builder, _action) = (builder, action);
        _listening = DiagnosticListener.AllListeners.Subscribe(this);
    }

    public bool HasRun { get; private set; }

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
        if (value is { Key: "HostBuilding", Value: IHostBuilder host } && ReferenceEquals(host.Properties, _builder.Properties))
        {
            _listening.Dispose();
            int count = _builder.Services.Count;
            host.ConfigureServices((_, services) =>
            {
                if (!HasRun)
                {
                    HasRun = true;
                    _action(services.Count != count);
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
}
