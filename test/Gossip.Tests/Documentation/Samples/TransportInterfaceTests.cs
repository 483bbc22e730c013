using System.Net;
using System.Threading.Channels;
using Gossip.Transports;

namespace Gossip.Tests.Documentation.Samples;

/// <summary>docs/cluster/transports.md shows a copy of the interface, without its XML comments.</summary>
public sealed class TransportInterfaceTests
{
    #region the interface of a transport
    public interface ITransport : IAsyncDisposable
    {
        IReadOnlyList<IPEndPoint> LocalEndPoints { get; } // where it listens, once it has started

        ChannelReader<Packet> Packets { get; } // packets that have arrived

        ChannelReader<StreamConnection> Connections { get; } // connections that other nodes have opened

        ValueTask StartAsync(CancellationToken cancellationToken);

        bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination); // never waits; the packet may be lost

        ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken); // a reliable stream
    }
    #endregion

    [Test]
    public void The_manual_shows_the_members_of_the_real_interface() =>
        Assert.That(Describe(typeof(ITransport)), Is.EquivalentTo(Describe(typeof(Gossip.Transports.ITransport))));

    private static IEnumerable<string> Describe(Type type) => type.GetMembers().Concat(type.GetInterfaces()).Select(member => $"{member}");
}
