using System.IO.Hashing;
using System.Text;
using Gossip;

namespace KeyValue;

internal sealed class HashRing
{
    private const int PointsOfMember = 64;

    private readonly ulong[] _points;
    private readonly Member[] _owners;

    public HashRing(MemberSnapshot members)
    {
        // The list includes suspects, which may not answer.
        IEnumerable<Member> alive = members.Where(member => member.State == MemberState.Alive);
        _owners = [.. alive.SelectMany(member => Enumerable.Repeat(member, PointsOfMember))];
        _points = [.. _owners.Select((member, i) => Hash($"{member.Name}#{i % PointsOfMember}"))];
        Array.Sort(_points, _owners);
    }

    public Member OwnerOf(string key)
    {
        int found = Array.BinarySearch(_points, Hash(key));
        return _owners[(found < 0 ? ~found : found) % _owners.Length];
    }

    // Not GetHashCode, which differs in each process.
    private static ulong Hash(string text) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));
}
