using Gossip.AspNetCore.Settings;
using Gossip.DataProtection;
using Gossip.Hosting;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Sharing;

/// <summary>Shares the keys of data protection, unless the application has a store for them. That shows only when its options are created.</summary>
internal sealed class LoginKeys(IServiceProvider services)
{
    /// <summary>The name under which the application would protect data without Gossip.</summary>
    private string? _formerName;

    /// <summary>Whether the keys are in the <see cref="LocalFolder"/>.</summary>
    public bool IsInUse => OptionsOf(services).XmlRepository is KeyRepository;

    /// <summary>A design-time tool reads the same keys, and writes none.</summary>
    private bool AreRead => OptionsOf(services).XmlRepository is KeyRepository or UnsavedKeys;

    /// <returns>A function that tells what has become of the keys; <see langword="null"/> if the application protects no data.</returns>
    public static Func<IServiceProvider, Part>? Add(IServiceCollection services, Application application)
    {
        if (services.Find(typeof(IDataProtectionProvider)) is not { } protection)
        {
            return null;
        }

        bool isDefault = protection.ImplementationFactory is not null && protection.IsFromAssemblyOf(typeof(XmlKeyManager))
            && services.Find(typeof(IKeyManager))?.ImplementationType == typeof(XmlKeyManager);
        if (isDefault && application.Options.Share.LoginKeys && services.Find(typeof(KeyRepository)) is null)
        {
            Share(services, protection, application);
        }

        return provider => new Part("login keys", nameof(GossipSharingOptions.LoginKeys), OptionsOf(provider) switch
        {
            { XmlRepository: KeyRepository or UnsavedKeys } => PartState.Shared,
            var options => isDefault && HasNoStore(options) ? PartState.SwitchedOff : PartState.Chosen,
        });
    }

    /// <summary>Whether data is protected under the path of the application, so that an instance in another folder cannot read it.</summary>
    public static bool AreBoundToFolder(IServiceProvider provider) =>
        provider.GetService<IOptions<DataProtectionOptions>>()?.Value.ApplicationDiscriminator is { } name && name == provider.GetApplicationUniqueIdentifier();

    private static void Share(IServiceCollection services, ServiceDescriptor protection, Application application)
    {
        services.AddSingleton(provider => new LoginKeys(provider));
        GossipDataProtectionExtensions.AddKeys(
            services, provider => provider.GetRequiredService<LocalFolder>().FullName, provider => provider.GetRequiredService<LoginKeys>().IsInUse);
        services.AddOptions<KeyManagementOptions>().PostConfigure<IServiceProvider>(
            (options, provider) => options.XmlRepository = HasNoStore(options) ? RepositoryOf(provider) : options.XmlRepository);
        services.AddOptions<DataProtectionOptions>().PostConfigure<LoginKeys>((options, keys) => keys.Name(options, application));
        services[services.IndexOf(protection)] = ServiceDescriptor.Singleton(
            provider => provider.GetRequiredService<LoginKeys>().KeepFormerData((IDataProtectionProvider)protection.ImplementationFactory!(provider)));
    }

    /// <summary>An application that makes no keys gets them from somewhere.</summary>
    private static bool HasNoStore(KeyManagementOptions options) => options is { XmlRepository: null, AutoGenerateKeys: true };

    private static IXmlRepository RepositoryOf(IServiceProvider provider) => GossipDataProtectionExtensions.IsDesignTime(provider)
        ? new UnsavedKeys(provider.GetRequiredService<LocalFolder>().PlannedName, provider.GetRequiredService<ILoggerFactory>())
        : provider.GetRequiredService<KeyRepository>();

    private static KeyManagementOptions OptionsOf(IServiceProvider provider) => provider.GetRequiredService<IOptions<KeyManagementOptions>>().Value;

    /// <summary>The framework's name is the path of the application, which may differ between instances.</summary>
    private void Name(DataProtectionOptions options, Application application)
    {
        _formerName = options.ApplicationDiscriminator;
        if (AreRead && _formerName == services.GetApplicationUniqueIdentifier())
        {
            string? name = services.GetRequiredService<IOptionsMonitor<GossipHostingOptions>>().CurrentValue.Application;
            options.ApplicationDiscriminator = (string.IsNullOrWhiteSpace(name) ? application.Environment.ApplicationName : name).ToLowerInvariant();
        }
    }

    private IDataProtectionProvider KeepFormerData(IDataProtectionProvider current) => AreRead ? new FormerLoginKeys(current, _formerName, services) : current;
}
