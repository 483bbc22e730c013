using System.Security.Cryptography;
using System.Text;
using Gossip.Messaging;

namespace Gossip.SignalR.Servers;

/// <summary>
/// The topics of a hub. A server subscribes to those for which it has clients, and to its own, so a message reaches only the servers that need it.
/// </summary>
/// <param name="hub">The type of the hub.</param>
internal sealed class HubTopics(Type hub)
{
    /// <summary>All clients.</summary>
    public string All { get; } = Name(hub, "all", "");

    /// <summary>One client.</summary>
    public string Connection(string id) => Name(hub, "connection", id);

    /// <summary>The clients of a user.</summary>
    public string User(string id) => Name(hub, "user", id);

    /// <summary>The clients in a group.</summary>
    public string Group(string name) => Name(hub, "group", name);

    /// <summary>A server, for answers to its requests.</summary>
    public string Server(string id) => Name(hub, "server", id);

    /// <summary>Names of groups and users can be longer than those of topics. Then the topic has a hash of the name.</summary>
    private static string Name(Type hub, string kind, string id)
    {
        // The way through UTF-8 replaces what is not valid Unicode.
        byte[] name = Encoding.UTF8.GetBytes($"signalr/{hub}/{kind}/{id}");
        return name.Length <= Messenger.MaximumNameLength ? Encoding.UTF8.GetString(name) : $"signalr/{Convert.ToHexString(SHA256.HashData(name))}";
    }
}
