using System.Net;

namespace Gossip.InteropTests.Differential;

/// <summary>Draws updates that are close to what the nodes know, because the rules have their edges there.</summary>
internal sealed class RandomUpdates(Random random)
{
    private const long Leap = 1 << 26;

    private static readonly long[] s_steps = [-1, -1, 0, 0, 0, 0, 1, 1, 5];
    private static readonly long[] s_leaps = [Leap, Leap + 1];
    private static readonly long[] s_extremes = [0, 0, 0, int.MaxValue + 1L, uint.MaxValue - Leap, uint.MaxValue - Leap + 1, uint.MaxValue];
    private static readonly string[] s_subjects = [.. Cast.Others, .. Cast.Others, Cast.Self];
    private static readonly string[] s_accusers = ["p", "q", "r", "s", Cast.Self];
    private static readonly Carrier[] s_carriers = [Carrier.Packet, Carrier.Packet, Carrier.Packet, Carrier.PushPull, Carrier.Join];

    private static readonly MemberState[] s_states =
    [
        MemberState.Alive, MemberState.Alive, MemberState.Alive, MemberState.Suspect, MemberState.Suspect, MemberState.Suspect,
        MemberState.Failed, MemberState.Left,
    ];

    /// <summary>Nothing, a byte, Serf's tags, Serf's empty tags, and the most that is allowed.</summary>
    private static readonly byte[][] s_metadata = [[], [0x78], [0xff, 0x81, 0xa1, 0x6b, 0xa1, 0x76], [0xff, 0x80], new byte[512]];

    /// <summary>Versions that fit, that do not fit, that are impossible, and none.</summary>
    private static readonly MemberVersions?[] s_versions =
        [new(1, 5, 4, 0, 3, 0), new(1, 5, 4, 0, 3, 0), new(1, 5, 2, 1, 1, 1), new(0, 0, 0, 0, 0, 0), new(3, 2, 2, 0, 0, 0), null, null];

    public Update Next(Outcome before)
    {
        string name = Pick(s_subjects);
        Entry known = before.Find(name) ?? new Entry(name, MemberState.Failed, 2, NewAddress(), [], Cast.UsualVersions);
        MemberState state = !known.IsLive && Chance(0.6) ? MemberState.Alive : Pick(s_states);
        bool repeatsSuspicion = known.State == MemberState.Suspect && Chance(0.4);
        var entry = new Entry(
            name,
            repeatsSuspicion ? MemberState.Suspect : state,
            repeatsSuspicion ? known.Incarnation : NextIncarnation(known.Incarnation),
            Chance(0.1) ? NewAddress() : known.Address,
            Chance(0.4) ? Pick(s_metadata) : known.Metadata,
            Chance(name == Cast.Self ? 0.6 : 0.1) ? Pick(s_versions) : Cast.UsualVersions);
        Carrier carrier = Pick(s_carriers);
        return new Update(entry, NextAccuser(entry, carrier), carrier);
    }

    private uint NextIncarnation(uint known)
    {
        long incarnation = random.NextDouble() switch
        {
            < 0.03 => Pick(s_extremes),
            < 0.04 => known + Pick(s_leaps),
            _ => known + Pick(s_steps),
        };
        return (uint)Math.Clamp(incarnation, 0, uint.MaxValue);
    }

    private string NextAccuser(Entry entry, Carrier carrier)
    {
        if (entry.State == MemberState.Left)
        {
            return entry.Name;
        }

        if (carrier != Carrier.Packet)
        {
            return Cast.Self; // a node that merges a state is the accuser itself
        }

        bool accusesItself = entry.State == MemberState.Suspect && Chance(0.02);
        return accusesItself ? entry.Name : Pick([.. s_accusers.Where(accuser => accuser != entry.Name)]);
    }

    private IPEndPoint NewAddress() => IPEndPoint.Parse($"10.0.1.{random.Next(1, 4)}:{random.Next(7000, 7003)}");

    private bool Chance(double probability) => random.NextDouble() < probability;

    private T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];
}
