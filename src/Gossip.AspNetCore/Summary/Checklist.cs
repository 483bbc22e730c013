using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Summary;

/// <summary>Says what may be local to each instance although Gossip cannot tell, neither before nor after its cure.</summary>
internal static class Checklist
{
    private const string Heading =
        "Gossip cannot see everything. Check these, then set Gossip:Checked to true "
        + "(see \"Web applications\", section \"Checklist\", in the manual):";
    private const string Always = "Signing keys, uploaded files, static state, the caches of libraries, and migrations at the start.";

    /// <summary>Returns the lines for the start message.</summary>
    public static string[] For(IServiceCollection services, GossipSharingOptions share) =>
        [Heading, .. Hints(services, share).Append(Always).Select(hint => $"- {hint}")];

    private static IEnumerable<string> Hints(IServiceCollection services, GossipSharingOptions share)
    {
        if (Forwarding.ForwardingSetup.LeavesMcpSessionsLocal(services))
        {
            yield return "MCP sessions stay on one instance. Make the server stateless, or call AddGossip().ForwardByHeader(\"Mcp-Session-Id\").";
        }

        if (LocalParts.HasRateLimits(services))
        {
            yield return "The framework's rate limiters count for each instance. Limiters such as AddGossipFixedWindowLimiter count for all.";
        }

        if (HasNamespace(services, "OpenIddict.Server"))
        {
            yield return "OpenIddict: all instances need the same certificates. Development certificates and ephemeral keys differ.";
        }

        if (HasNamespace(services, "Piranha"))
        {
            yield return share.MemoryCache
                ? "Piranha: its local file storage stays on one instance. Use a shared storage."
                : "Piranha: its memory cache and its local file storage stay on one instance. "
                    + "Use its distributed cache and a shared storage.";
        }
    }

    private static bool HasNamespace(IServiceCollection services, string name) =>
        services.Any(service => service.ServiceType.Namespace == name);
}
