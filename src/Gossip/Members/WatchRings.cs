using System.IO.Hashing;
using System.Text;

namespace Gossip.Members;

/// <summary>The rings in which each member watches the next one. Their order follows from the names, so it is the same at every node.</summary>
internal static class WatchRings
{
    public const int Count = 4;

    /// <summary>Returns a member's places, 32 bits for each ring.</summary>
    public static UInt128 PlacesOf(string name)
    {
        Span<byte> bytes = stackalloc byte[Encoding.UTF8.GetByteCount(name)];
        Encoding.UTF8.GetBytes(name, bytes);
        return XxHash128.HashToUInt128(bytes);
    }

    public static uint Distance(UInt128 from, UInt128 to, int ring) => unchecked((uint)(to >> (32 * ring)) - (uint)(from >> (32 * ring)));

    /// <summary>Returns the next of some other members in each ring, or all of them if they are no more than the rings.</summary>
    public static Member[] NextAfter(string name, ReadOnlySpan<Member> others)
    {
        if (others.Length <= Count)
        {
            return [.. others];
        }

        UInt128 own = PlacesOf(name);
        var next = new Member[Count];
        Span<uint> nearest = stackalloc uint[Count];
        foreach (Member other in others)
        {
            UInt128 places = PlacesOf(other.Name);
            for (int ring = 0; ring < Count; ring++)
            {
                if (Distance(own, places, ring) is var distance && (next[ring] is null || distance < nearest[ring]))
                {
                    (next[ring], nearest[ring]) = (other, distance);
                }
            }
        }

        return next;
    }

    /// <summary>Returns the names of the members that watch a member, or are watched by it. These have a link with it.</summary>
    public static HashSet<string> NeighboursOf(string name, IEnumerable<Member> members)
    {
        (string Name, UInt128 Places)[] others = [.. from member in members where member.Name != name select (member.Name, PlacesOf(member.Name))];
        UInt128 own = PlacesOf(name);
        return others.Length <= Count
            ? [.. others.Select(other => other.Name)]
            : [.. Enumerable.Range(0, Count).SelectMany(ring => (string[])
                [
                    others.MinBy(other => Distance(other.Places, own, ring)).Name, others.MinBy(other => Distance(own, other.Places, ring)).Name,
                ])];
    }
}
