using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Sharing;

/// <summary>Says what may be local to each instance although Gossip cannot tell, neither before nor after its cure.</summary>
internal static class Checklist
{
    private const string Heading =
        "Gossip cannot see everything. Check these, then set Gossip:Checked to true "
        + "(see \"Web applications\", section \"Checklist\", in the manual):";
    private const string Always = "Signing keys, uploaded files, static state, the caches of libraries, and migrations at the start.";

    /// <summary>Libraries with state of their own, by the namespace of their services.</summary>
    private static readonly (string Namespace, string Hint)[] Libraries =
    [
        ("OpenIddict.Server", "OpenIddict: all instances need the same certificates. Development certificates and ephemeral keys differ."),
        ("Piranha", "Piranha: its memory cache and its local file storage stay on one instance. Use its distributed cache and a shared storage."),
    ];

    /// <summary>Returns the lines for the start message.</summary>
    public static string[] For(IServiceCollection services) => [Heading, .. Hints(services).Append(Always).Select(hint => $"- {hint}")];

    private static IEnumerable<string> Hints(IServiceCollection services)
    {
        if (Forwarding.ForwardingSetup.LeavesMcpSessionsLocal(services))
        {
            yield return "MCP sessions stay on one instance. Make the server stateless, or call AddGossip().ForwardByHeader(\"Mcp-Session-Id\").";
        }

        if (LocalParts.HasRateLimits(services))
        {
            yield return "The framework's rate limiters count for each instance. Limiters such as AddGossipFixedWindowLimiter count for all.";
        }

        foreach ((string name, string hint) in Libraries)
        {
            if (services.Any(service => service.ServiceType.Namespace == name))
            {
                yield return hint;
            }
        }
    }
}
