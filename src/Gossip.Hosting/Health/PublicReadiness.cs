using Gossip.Supervision;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting.Health;

/// <summary>Connects the public <see cref="IClusterReadiness"/> with the conditions, for those that implement it or read it.</summary>
internal sealed class PublicReadiness(IServiceProvider services, string cluster) : IConditionSource, IClusterReadiness
{
    /// <summary>What the other implementations of the public interface report.</summary>
    public IEnumerable<Condition> Conditions =>
        Others<IClusterReadiness>().SelectMany(part => Condition.NotReady(ConditionKind.Other, part.NotReadyReason));

    /// <summary>What Gossip's own parts report.</summary>
    public string? NotReadyReason =>
        Condition.Collect(Others<IConditionSource>()) is [{ Effect: ConditionEffect.NotReady } first, ..] ? first.Text : null;

    public static void Add(IServiceCollection services, string cluster)
    {
        services.AddKeyedSingleton<IConditionSource>(cluster, (provider, _) => new PublicReadiness(provider, cluster));
        services.AddKeyedSingleton<IClusterReadiness>(cluster, (provider, _) => new PublicReadiness(provider, cluster));
    }

    private IEnumerable<T> Others<T>()
        where T : class => services.GetClusterServices<T>(cluster).Where(part => part is not PublicReadiness);
}
