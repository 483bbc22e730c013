using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Gossip.Messaging.Wiring;

namespace Gossip.Messaging;

/// <summary>What one member measures: how it is, and how far the others are. <see cref="Messenger.AskForReportAsync"/> gets that of another member.</summary>
public sealed class MemberReport
{
    private const int HeaderLength = 2 * sizeof(int);
    private const int EntryLength = sizeof(ulong) + sizeof(uint);

    /// <summary>In microseconds, by a hash of the member's name. Names are long, and a report has one for each member.</summary>
    private readonly Dictionary<ulong, uint> _roundTrips = [];

    /// <summary>Creates a report, for tests of code that reads some.</summary>
    /// <param name="healthScore">The <see cref="HealthScore"/>.</param>
    /// <param name="linkCount">The <see cref="LinkCount"/>.</param>
    /// <param name="roundTrips">The round trips, by the name of the other member.</param>
    public MemberReport(int healthScore, int? linkCount, IEnumerable<KeyValuePair<string, TimeSpan>> roundTrips)
    {
        ArgumentNullException.ThrowIfNull(roundTrips);
        (HealthScore, LinkCount) = (healthScore, linkCount);
        _roundTrips.EnsureCapacity(roundTrips.TryGetNonEnumeratedCount(out int count) ? count : 0);
        foreach ((string name, TimeSpan roundTrip) in roundTrips)
        {
            _roundTrips[NumberOf(name)] = (uint)Math.Max(1, roundTrip.TotalMicroseconds);
        }
    }

    /// <summary>The member's <see cref="Cluster.HealthScore"/>.</summary>
    public int HealthScore { get; }

    /// <summary>The member's <see cref="Messenger.LinkCount"/>; <see langword="null"/> if it has no messenger.</summary>
    public int? LinkCount { get; }

    /// <summary>The member's first 16 maps.</summary>
    public IReadOnlyList<MapStatistics> Maps { get; init; } = [];

    /// <summary>Creates the report of a node in this process.</summary>
    /// <param name="cluster">The node.</param>
    /// <param name="messenger">Its messenger, if it has one.</param>
    /// <returns>The report.</returns>
    public static MemberReport Of(Cluster cluster, Messenger? messenger)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return new MemberReport(
            cluster.HealthScore,
            messenger?.LinkCount,
            from member in cluster.Members
            let estimate = cluster.GetRoundTrip(member)
            where estimate.HasValue
            select KeyValuePair.Create(member.Name, estimate.Value.Smoothed))
        {
            Maps = [.. messenger?.GetStatistics().MapDetails.Take(MapReports.MostMaps) ?? []],
        };
    }

    /// <summary>Returns the member's smoothed round trip to another one.</summary>
    /// <param name="member">The name of the other member.</param>
    /// <returns>The round trip, or <see langword="null"/> if it has not been measured.</returns>
    public TimeSpan? GetRoundTrip(string member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return _roundTrips.TryGetValue(NumberOf(member), out uint microseconds) ? TimeSpan.FromMicroseconds(microseconds) : null;
    }

    /// <summary>Reads a report of another member.</summary>
    /// <returns>The report, or <see langword="null"/> if the bytes are none.</returns>
    internal static MemberReport? Read(ReadOnlySpan<byte> bytes)
    {
        if (MapReports.Read(ref bytes) is not { } maps || bytes.Length < HeaderLength || (bytes.Length - HeaderLength) % EntryLength != 0)
        {
            return null;
        }

        var report = new MemberReport(BinaryPrimitives.ReadInt32LittleEndian(bytes), BinaryPrimitives.ReadInt32LittleEndian(bytes[sizeof(int)..]), []) { Maps = maps };
        report._roundTrips.EnsureCapacity(bytes.Length / EntryLength);
        for (bytes = bytes[HeaderLength..]; !bytes.IsEmpty; bytes = bytes[EntryLength..])
        {
            report._roundTrips[BinaryPrimitives.ReadUInt64LittleEndian(bytes)] = BinaryPrimitives.ReadUInt32LittleEndian(bytes[sizeof(ulong)..]);
        }

        return report;
    }

    internal byte[] Write(bool includesMaps)
    {
        byte[] bytes = new byte[HeaderLength + (_roundTrips.Count * EntryLength)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, HealthScore);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(sizeof(int)), LinkCount ?? 0);
        Span<byte> rest = bytes.AsSpan(HeaderLength);
        foreach ((ulong name, uint microseconds) in _roundTrips)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(rest, name);
            BinaryPrimitives.WriteUInt32LittleEndian(rest[sizeof(ulong)..], microseconds);
            rest = rest[EntryLength..];
        }

        return includesMaps ? [.. MapReports.Write(Maps), .. bytes] : bytes;
    }

    private static ulong NumberOf(string name)
    {
        Span<byte> bytes = stackalloc byte[128];
        return XxHash3.HashToUInt64(Encoding.UTF8.TryGetBytes(name, bytes, out int length) ? bytes[..length] : Encoding.UTF8.GetBytes(name));
    }
}
