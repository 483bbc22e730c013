using System.Buffers;

namespace Gossip.Messaging.Links;

/// <summary>
/// The buffer of a message that several links send. It returns to the pool after the last of them, so the publisher is stopped less often for
/// garbage collection. A buffer that is not released is collected like any other.
/// </summary>
internal sealed class RentedBytes(int length)
{
    /// <summary>In bytes. Shorter messages are cheaper to allocate.</summary>
    public const int Shortest = 1 << 10;

    private readonly byte[] _array = ArrayPool<byte>.Shared.Rent(length);
    private int _users = 1;

    public Memory<byte> Memory => _array.AsMemory(0, length);

    /// <summary>The number of bytes by which the buffer is longer than the message.</summary>
    public int Unused => _array.Length - length;

    public void Share() => Interlocked.Increment(ref _users);

    public void Release()
    {
        if (Interlocked.Decrement(ref _users) == 0)
        {
            ArrayPool<byte>.Shared.Return(_array);
        }
    }
}
