using System.Buffers;
using System.Net;
using Gossip.Members;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Dissemination;

/// <summary>
/// Announces what the membership rules have decided: to all members through gossip, to an accused node or its accuser directly. That a member is
/// alive or dead, or that this node has seen its process end, is also pushed to the neighbours immediately.
/// </summary>
internal sealed class Announcements(NodeContext node, TransmitLimitedQueue queue, PacketSender sender, Neighbours neighbours)
{
    private const int CostOfAccusation = 4;

    private readonly ArrayBufferWriter<byte> _message = new();

    /// <summary>The messages for single nodes, which are sent when the change behind them has been published.</summary>
    private readonly List<(NodeAddress Receiver, byte ProtocolMaximum, byte[] Message)> _direct = [];

    private readonly List<(string Subject, byte[] Message)> _pushed = [];
    private Member? _lastOwn;

    public void Alive(Member member, TaskCompletionSource? sent)
    {
        if (node.Flood.Seed is { } seed && node.Local.Is(member.Name))
        {
            sender.SendAll([Write(member).ToArray()], seed);
            sent?.TrySetResult();
            return;
        }

        // A refutation that is repeated is no news.
        bool isRepeated = ReferenceEquals(member, _lastOwn);
        _lastOwn = node.Local.Is(member.Name) ? member : _lastOwn;
        Announce(member.Name, Write(member), pushes: !isRepeated && node.Options.GossipInterval > TimeSpan.Zero, sent);
    }

    public void Accused(in Accusation accusation, bool dead)
    {
        if (node.Lateness.IsRecent && node.Table.Count > NewsFlood.Few)
        {
            // For a late node, an accusation costs as much as several other changes.
            node.Flood.Add(CostOfAccusation * queue.Count);
        }

        if (!node.IsOverloaded || node.Local.Is(accusation.Accuser))
        {
            Announce(accusation.Name, Write(accusation, dead), pushes: dead || accusation.Reason == SuspicionReason.ProcessEnded);
        }
    }

    public void Forget(string name) => queue.Remove(name);

    public void TellAccused(in Accusation accusation, bool dead, IPEndPoint endPoint) =>
        _direct.Add((new NodeAddress(accusation.Name, endPoint), 0, Write(accusation, dead).ToArray()));

    public void TellAlive(Member own, Member receiver) => _direct.Add((receiver.Address, receiver.Versions.ProtocolMaximum, Write(own).ToArray()));

    public void SendDirect()
    {
        foreach ((NodeAddress receiver, byte protocolMaximum, byte[] message) in _direct)
        {
            sender.Begin();
            sender.Message.Write(message);
            sender.AddMessage();
            sender.Send(receiver, protocolMaximum);
        }

        _direct.Clear();
        if (_pushed.Count > 0)
        {
            Push();
        }
    }

    private void Announce(string subject, ReadOnlySpan<byte> message, bool pushes, TaskCompletionSource? sent = null)
    {
        queue.Enqueue(subject, message, sent);
        // With a longer queue, gossip sends full packets anyway.
        if (pushes && node.Options.Rules.PushNews && queue.Count <= NewsFlood.Few && (node.Local.Is(subject) || sender.Pause?.HasJustEnded() != true))
        {
            _pushed.RemoveAll(older => older.Subject == subject);
            _pushed.Add((subject, message.ToArray()));
        }
    }

    private void Push()
    {
        Member[] usual = neighbours.For(node.Local.Name);
        foreach (IGrouping<Member, byte[]> packet in
            from news in _pushed
            from receiver in usual.Any(member => member.Name == news.Subject) ? neighbours.For(news.Subject) : usual
            group news.Message by receiver)
        {
            sender.SendAll(packet, packet.Key);
        }

        _pushed.Clear();
    }

    private ReadOnlySpan<byte> Write(in Accusation accusation, bool dead)
    {
        _message.ResetWrittenCount();
        AccusationMessage.Write(
            _message, dead ? MessageType.Dead : MessageType.Suspect, accusation.Incarnation, accusation.Name, accusation.Accuser, dead && accusation.IsWitnessed);
        return _message.WrittenSpan;
    }

    private ReadOnlySpan<byte> Write(Member member)
    {
        _message.ResetWrittenCount();
        Span<byte> address = stackalloc byte[16];
        int length = NetworkAddresses.Write(member.EndPoint.Address, address);
        AliveMessage.Write(
            _message, member.Incarnation, member.Name, address[..length], (ushort)member.EndPoint.Port, member.MetadataArray, member.Versions);
        return _message.WrittenSpan;
    }
}
