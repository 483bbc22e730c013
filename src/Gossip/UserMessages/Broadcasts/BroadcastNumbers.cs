using System.Runtime.InteropServices;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Gives this node's broadcasts their unique ids ("numbers"), and remembers the ids that have arrived, to detect duplicates. Ids are drawn
/// in random blocks of 64, and a block takes one entry. So a million broadcasts fit into the memory of 16,384 random ids. Its owner locks
/// it.
/// </summary>
/// <param name="draw">Draws a random number.</param>
/// <param name="capacity">At least this many blocks are remembered, and at most twice as many.</param>
internal sealed class BroadcastNumbers(Func<ulong> draw, int capacity)
{
    private const int Block = 64;

    private Dictionary<ulong, ulong> _recent = [];
    private Dictionary<ulong, ulong> _earlier = [];
    private ulong _next;

    /// <summary>
    /// Returns the id for this node's next broadcast, which is never 0. It is recorded as seen, so that the broadcast is a duplicate if it
    /// comes back.
    /// </summary>
    public ulong Next()
    {
        if (_next % Block == 0)
        {
            _next = Math.Max(1, draw() / Block) * Block;
        }

        Add(_next);
        return _next++;
    }

    public bool Contains(ulong number) =>
        (_recent.TryGetValue(number / Block, out ulong bits) || _earlier.TryGetValue(number / Block, out bits))
        && (bits & BitOf(number)) != 0;

    /// <returns>Whether the number is new.</returns>
    public bool Add(ulong number)
    {
        if (_recent.Count == capacity)
        {
            (_earlier, _recent) = (_recent, _earlier);
            _recent.Clear();
        }

        ref ulong bits = ref CollectionsMarshal.GetValueRefOrAddDefault(_recent, number / Block, out bool isRecent);
        if (!isRecent)
        {
            bits = _earlier.GetValueOrDefault(number / Block);
        }

        bool isNew = (bits & BitOf(number)) == 0;
        bits |= BitOf(number);
        return isNew;
    }

    private static ulong BitOf(ulong number) => 1UL << (int)(number % Block);
}
