using Gossip.AspNetCore.Keys;
using Gossip.AspNetCore.Platforms;
using Gossip.AspNetCore.Services;
using Gossip.AspNetCore.Settings;
using Gossip.Caching.Distributed;
using Gossip.DataProtection;
using Gossip.Hosting;
using Gossip.Hosting.Registry;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Summary;

/// <summary>Says what a stop of all instances keeps and loses, and the setting that prevents each loss.</summary>
internal static class StopOfAll
{
    private const string AddStore = "add Redis or a database as the IDistributedCache, and set Gossip:DistributedCache:Store to Behind";

    public static IEnumerable<string> Describe(Application application, Part[] parts, IServiceProvider services)
    {
        RegistryStorage? registry = RegistryStorage.Create(services, nameof(StopOfAll));
        if (registry is not null && EndsWithContainer(registry, application))
        {
            yield return $"The registry, {registry.Description}, is inside this container. "
                + "It ends with it, and no other instance sees it. Set Gossip:Registry to a shared volume, or to 'database'.";
            registry = null;
        }

        foreach (Part part in parts.Where(part => part.State == PartState.Shared))
        {
            if (part.Switch == nameof(GossipSharingOptions.LoginKeys))
            {
                string? name = services.GetRequiredService<IOptions<DataProtectionOptions>>().Value.ApplicationDiscriminator;
                yield return $"{Logins(application, registry, services)} Their name for data protection is '{name}'.";
            }
            else if (part.Switch == nameof(GossipSharingOptions.Sessions))
            {
                yield return Entries(part.Name == nameof(Microsoft.Extensions.Caching.Distributed.IDistributedCache) ? $"The entries of {part.Name}" : "Sessions", registry, services);
            }
        }
    }

    /// <summary>Returns whether the registry has a copy of the Data Protection keys, so that their folder need not last.</summary>
    public static bool RegistryKeepsLogins(Application application, IServiceProvider services) =>
        RegistryStorage.Create(services, nameof(StopOfAll)) is { } registry && !EndsWithContainer(registry, application)
        && HasGossipKeys(services) && !HasArchiveFailed(services);

    private static bool EndsWithContainer(RegistryStorage registry, Application application) =>
        Path.GetDirectoryName(registry.FilePath) is { } folder && application.Place == Place.Production
        && Container.Owns(folder, application.Configuration);

    private static bool HasGossipKeys(IServiceProvider services) =>
        services.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository is KeyRepository;

    private static bool HasArchiveFailed(IServiceProvider services) =>
        services.GetRequiredClusterService<KeyArchiver>(nameof(RegistryArchive)).Failure is not null;

    private static string Logins(Application application, RegistryStorage? registry, IServiceProvider services)
    {
        if (registry is not null && HasGossipKeys(services))
        {
            return !HasArchiveFailed(services)
                ? $"Logins are kept, encrypted, in {registry.Description}."
                : $"Logins may end: {registry.Description} has failed at the start. The log says why.";
        }

        bool hasRegistry = services.GetClusterService<RegistryView>("") is { IsUsed: true };
        string cure = application.Options.Alone || hasRegistry ? "Gossip:KeyFolder to a lasting folder"
            : services.GetRequiredService<IOptionsMonitor<GossipOptions>>().CurrentValue.Keyring is null ? "Gossip:Registry and a key, or Gossip:KeyFolder to a volume"
            : "Gossip:Registry, or Gossip:KeyFolder to a volume";
        return services.GetService<LoginKeys>() switch
        {
            null => "Logins are kept if the folder of PersistKeysToGossip is.",
            { Folder.IsTemporary: true } => $"Logins end. To keep them, set {cure}.",
            var keys when !string.IsNullOrWhiteSpace(application.Options.KeyFolder) => $"Logins are kept if the folder {keys.Folder.PlannedName} is.",
            var keys => $"Logins end if the next start {(keys.ChosenName is null ? "is from another folder, or " : "")}has another home folder, as in a new container. To keep them, set {cure}.",
        };
    }

    private static string Entries(string what, RegistryStorage? registry, IServiceProvider services)
    {
        GossipDistributedCacheOptions cache = services.GetRequiredService<IOptions<GossipDistributedCacheOptions>>().Value;
        string? place = string.IsNullOrWhiteSpace(cache.Folder) ? (registry?.FilePath is null ? null : $", encrypted, in {registry.Description}")
            : cache.Folder.Trim().Equals(GossipDistributedCacheOptions.NoFolder, StringComparison.OrdinalIgnoreCase) ? null
            : $" in the folder {cache.Folder}";
        return cache.Store != CacheStoreRole.None ? $"{what} are kept in the application's store, also after a crash."
            : place is not null ? $"{what} are kept{place} after a graceful shutdown, and lost if all instances crash. To keep them then too, {AddStore}."
            : $"{what} are lost. To keep them, {AddStore}. For a graceful shutdown, a folder in Gossip:DistributedCache:Folder is enough.";
    }
}
