using System.Net;
using Gossip.Wire;

namespace Gossip.Links;

/// <summary>A link whose sides have greeted each other as members.</summary>
internal sealed class MemberLink(NodeContext node, Member member, FrameStream frames, Greeting greeting) : Link(frames, ContextOf(node, member))
{
    /// <summary>The other side, as it was when the link began.</summary>
    public Member Member => member;

    /// <summary>The greeting of the other side.</summary>
    public Greeting Greeting => greeting;

    /// <summary>The address that this node advertised when the link began.</summary>
    public IPEndPoint LocalEndPoint { get; } = node.Local.EndPoint;

    public LinkedMessages Messages => field ??= new LinkedMessages(node, this);

    protected override void OnStart(Stream stream) => (stream as IPacketStream)?.Share(this);

    protected override void OnEnd() => Messages.End(HasMemberClosed);

    private static LinkContext ContextOf(NodeContext node, Member member) =>
        new(node.Time, node.Options.StreamTimeout, node.Options.ProbeTimeout, exception =>
        {
            node.Diagnostics.TellUnexpected("a link", exception);
            if (exception is WireException)
            {
                node.Diagnostics.StreamFailed(member.EndPoint, exception);
            }
        });
}

/// <summary>A stream of a transport that sends its packets over links.</summary>
internal interface IPacketStream
{
    /// <summary>Offers the transport the link that this stream has become.</summary>
    void Share(MemberLink link);
}
