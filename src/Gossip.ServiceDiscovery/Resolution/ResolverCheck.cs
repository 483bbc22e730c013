using Gossip.ServiceDiscovery.Publishing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery.Resolution;

/// <summary>
/// Warns of dotnet/extensions #7255: earlier versions of the framework's resolver wait for their change callback inside the lock that it
/// takes. Any caller that sees a change can start that wait, without a call to the provider, so a provider cannot prevent it.
/// </summary>
internal static class ResolverCheck
{
    private static readonly Version Fixed = new(10, 3, 0);

    public static void WarnOfDeadlock(ILoggerFactory loggers)
    {
        if (typeof(ServiceEndpointResolver).Assembly.GetName().Version is { } version && version < Fixed)
        {
            new DiscoveryLog(loggers).ResolverCanDeadlock(version.ToString(3), Fixed);
        }
    }
}
