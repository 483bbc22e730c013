using System.IO.Hashing;
using System.Net;
using System.Text;
using Gossip.Wire;

namespace Gossip.Simulation.Exploration.Invariants;

/// <summary>A parsed packet. The object is reused for each packet.</summary>
internal sealed class SentPacket(LayerSettings? layers = null) : IMessageHandler
{
    private readonly PacketReader _reader = new(layers ?? LayerSettings.Plain);
    private readonly List<SentMessage> _messages = [];
    private byte[] _payload = [];

    public IPEndPoint Destination { get; private set; } = new(IPAddress.None, 0);

    /// <summary>The length in bytes.</summary>
    public int Length { get; private set; }

    /// <summary>The messages in order.</summary>
    public List<SentMessage> Messages => _messages;

    /// <summary>Whether the packet has news of a member.</summary>
    public bool HasNews { get; private set; }

    /// <summary>The reason if a part of the packet cannot be read.</summary>
    public DropReason? Unreadable { get; private set; }

    public void Read(IPEndPoint destination, ReadOnlySpan<byte> payload)
    {
        if (_payload.Length < payload.Length)
        {
            _payload = new byte[payload.Length];
        }

        payload.CopyTo(_payload);
        _messages.Clear();
        Unreadable = null;
        HasNews = false;
        Destination = destination;
        Length = payload.Length;
        _reader.Read(_payload.AsMemory(0, payload.Length), this);
    }

    public void Handle(MessageType type, ReadOnlyMemory<byte> body)
    {
        switch (type)
        {
            case MessageType.Alive when AliveMessage.TryRead(body, out AliveMessage alive):
                Add(type, alive.Node, default, alive.Incarnation, body.Span);
                break;
            case MessageType.Suspect or MessageType.Dead when AccusationMessage.TryRead(body, out AccusationMessage accusation):
                Add(type, accusation.Node, accusation.From, accusation.Incarnation, body.Span);
                break;
            case MessageType.Ping when PingMessage.TryRead(body, out PingMessage ping):
                _messages.Add(new SentMessage(type, Encoding.UTF8.GetString(ping.Node), "", 0, 0));
                break;
            case MessageType.Alive or MessageType.Suspect or MessageType.Dead or MessageType.Ping:
                Drop(DropReason.Malformed);
                break;
            default:
                _messages.Add(new SentMessage(type, "", "", 0, 0));
                break;
        }
    }

    public void Drop(DropReason reason, int count = 1) => Unreadable = reason;

    private void Add(MessageType type, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> from, uint incarnation, ReadOnlySpan<byte> body)
    {
        HasNews = true;
        _messages.Add(new SentMessage(type, Encoding.UTF8.GetString(subject), Encoding.UTF8.GetString(from), incarnation, XxHash3.HashToUInt64(body)));
    }
}
