using System.Net;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Tests;

/// <summary>A connection with a peer of its own, for tests of one exchange.</summary>
internal abstract class FakeConnection : Connection
{
    protected FakeConnection(ulong instance, string? name = null) =>
        Peer = new Peer(instance, new Member(name ?? $"{instance}", new IPEndPoint(IPAddress.Loopback, (int)instance + 1)));
}
