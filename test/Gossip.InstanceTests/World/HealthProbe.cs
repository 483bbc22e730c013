using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Gossip.InstanceTests.World;

/// <summary>Runs the shipped health check without the framework's service, so that a probe changes no timing.</summary>
internal static class HealthProbe
{
    private static readonly HealthCheckContext Context = new() { Registration = Register() };

    public static HealthCheckResult Ask(Instance instance)
    {
        Task<HealthCheckResult> check = Context.Registration.Factory(instance.Services).CheckHealthAsync(Context);
        return check.IsCompleted ? check.Result : throw new InvalidOperationException($"The health check of {instance} waits.");
    }

    public static string Describe(Instance instance)
    {
        HealthCheckResult health = Ask(instance);
        return $"is {health.Status}: {health.Description}";
    }

    private static HealthCheckRegistration Register()
    {
        using ServiceProvider services = new ServiceCollection().AddHealthChecks().AddGossip().Services.BuildServiceProvider();
        return services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Single();
    }
}
