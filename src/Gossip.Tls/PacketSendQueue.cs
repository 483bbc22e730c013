using System.Buffers;
using System.Buffers.Binary;

namespace Gossip.Transports.Tls;

/// <summary>The packets that wait for one link. The queue is limited in packets and bytes, and adding never waits. Thread-safe.</summary>
internal sealed class PacketSendQueue(int capacity, int maximumBytes, TlsMetrics metrics)
{
    private readonly Lock _gate = new();
    private readonly Queue<ArraySegment<byte>> _packets = [];
    private int _bytes;
    private bool _isClosed;

    public int Count => _packets.Count;

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _packets.Count == 0;
            }
        }
    }

    /// <returns>Whether the packet was added. If not, it is counted as dropped.</returns>
    public bool TryAdd(ReadOnlySpan<byte> packet)
    {
        lock (_gate)
        {
            if (!_isClosed && _packets.Count < capacity && _bytes + packet.Length <= maximumBytes)
            {
                byte[] copy = ArrayPool<byte>.Shared.Rent(packet.Length);
                packet.CopyTo(copy);
                _packets.Enqueue(new ArraySegment<byte>(copy, 0, packet.Length));
                _bytes += packet.Length;
                return true;
            }
        }

        metrics.Dropped(_isClosed ? "closed" : "queue_full");
        return false;
    }

    /// <summary>Moves as many packets as fit into a frame, each after its length (two bytes, big-endian).</summary>
    /// <returns>The number of bytes written.</returns>
    public int Fill(Span<byte> frame)
    {
        int length = 0;
        lock (_gate)
        {
            while (_packets.TryPeek(out ArraySegment<byte> packet) && length + sizeof(ushort) + packet.Count <= frame.Length)
            {
                BinaryPrimitives.WriteUInt16BigEndian(frame[length..], (ushort)packet.Count);
                packet.AsSpan().CopyTo(frame[(length + sizeof(ushort))..]);
                length += sizeof(ushort) + packet.Count;
                _bytes -= packet.Count;
                ArrayPool<byte>.Shared.Return(_packets.Dequeue().Array!);
            }
        }

        return length;
    }

    /// <summary>Drops all waiting packets, and accepts no more.</summary>
    /// <param name="reason">The reason for the metric: a constant.</param>
    public void Discard(string reason)
    {
        int count;
        lock (_gate)
        {
            (_isClosed, count) = (true, _packets.Count);
            _packets.Clear();
        }

        if (count > 0)
        {
            metrics.Dropped(reason, count);
        }
    }
}
