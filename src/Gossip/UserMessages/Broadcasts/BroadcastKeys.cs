using System.IO.Hashing;
using System.Runtime.InteropServices;
using Gossip.Wire;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Versions keyed broadcasts, where a newer value of a key supersedes an older one. It gives this process's broadcasts rising version
/// numbers, and remembers the highest version received for each key of other processes. Its owner locks it.
/// </summary>
/// <param name="drawNumber">Draws a number that differs in each process.</param>
/// <param name="capacity">The number of keys to remember. Beyond it, those that came first are forgotten.</param>
internal sealed class BroadcastKeys(Func<ulong> drawNumber, int capacity)
{
    private readonly Dictionary<ulong, ulong> _newest = [];
    private readonly Queue<ulong> _inOrder = [];
    private ulong? _process;
    private ulong _lastOrder;

    /// <summary>
    /// Returns the wire form of an application's key for the next broadcast: a hash of the key and this process, and a version number that
    /// is higher than all before.
    /// </summary>
    public BroadcastKey Next(string key)
    {
        _process ??= drawNumber();
        var hash = new XxHash3();
        hash.Append(BitConverter.GetBytes(_process.Value));
        hash.Append(MemoryMarshal.AsBytes(key.AsSpan()));
        return new BroadcastKey(hash.GetCurrentHashAsUInt64(), ++_lastOrder);
    }

    /// <summary>Records the key and version of a broadcast that has arrived, if that version is the highest so far for the key.</summary>
    /// <returns>Whether its value is newer than all that have arrived before.</returns>
    public bool Add(BroadcastKey key)
    {
        if (!_newest.TryGetValue(key.Series, out ulong newest))
        {
            _inOrder.Enqueue(key.Series);
        }
        else if (key.Order <= newest)
        {
            return false;
        }

        _newest[key.Series] = key.Order;
        if (_inOrder.Count > capacity)
        {
            _newest.Remove(_inOrder.Dequeue());
        }

        return true;
    }
}
