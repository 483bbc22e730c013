using System.Net;
using System.Security.Cryptography;

namespace Gossip.InteropTests.Differential;

/// <summary>What a node knows of one member, or is told of it.</summary>
internal sealed record Entry(
    string Name, MemberState State, uint Incarnation, IPEndPoint Address, byte[] Metadata, MemberVersions? Versions)
{
    public bool IsLive => State is MemberState.Alive or MemberState.Suspect;

    /// <summary>Returns short metadata in full, and long metadata as its length and hash.</summary>
    public static string Show(byte[] metadata) => metadata.Length <= 8
        ? $"[{Decoded.Hex(metadata)}]"
        : $"[{metadata.Length} bytes, hash {Decoded.Hex(SHA256.HashData(metadata))[..8]}]";

    public override string ToString() =>
        $"{Name} {State} {Incarnation} at {Address} {Show(Metadata)} versions [{Decoded.Versions(Versions)}]";
}
