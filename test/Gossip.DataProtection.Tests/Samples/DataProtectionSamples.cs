using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.DataProtection.Tests.Samples;

/// <summary>The code of docs/web/data-protection.md.</summary>
internal static class DataProtectionSamples
{
    public static void Add(IServiceCollection services, IConfiguration configuration)
    {
        #region data protection: shared keys
        services.AddGossip(configuration.GetSection("Gossip")).AddMessaging();
        services.AddDataProtection().SetApplicationName("shop").PersistKeysToGossip("keys");
        #endregion
    }
}
