using Gossip.Hosting.Registry;
using Gossip.Messaging.Dependencies;

namespace Gossip.Messaging.Hosting;

/// <summary>Adapts the host's view of the registry of running instances to the interface that the quorums use.</summary>
internal sealed class HostedRegistry(RegistryView view) : IRunningInstances
{
    public string? NotReadyReason => view.NotReadyReason;

    public bool IsListed => view.IsListed;

    public TimeSpan Expiry => Sightings.Expiry;

    public (int Count, bool IsExpired) Lapses => view.Lapses;

    public IEnumerable<string> Names => view.Names;

    public IEnumerable<string> Elders => view.Elders;

    public IEnumerable<string> Heirs => view.Heirs;

    public bool MayBeRunning(string name) => view.MayBeRunning(name);

    public EntryNews NewsOf(string name, TimeSpan ago) => view.HasRenewed(name, ago) switch
    {
        true => EntryNews.Renewed,
        false => EntryNews.Expired,
        null => EntryNews.None,
    };

    public void Abstain(bool abstains) => view.Abstain(abstains);
}
