using System.Net;
using Gossip.TransportConformance.Running;

namespace Gossip.TransportConformance.Checks;

/// <summary>Checks single packets.</summary>
internal static class PacketChecks
{
    /// <summary>Larger than the largest packet of any transport.</summary>
    private const int TooLarge = 65_536;

    /// <summary>So many that a wait of an eighth of a second for each takes longer than the default patience.</summary>
    private const int SilentPackets = 500;

    public static IEnumerable<TransportCheck> All =>
    [
        new("A packet arrives unchanged at every local endpoint", ArrivesAsync),
        new("A packet has the address of its sender, which accepts answers", SourceAsync),
        new("An empty packet arrives empty", run => ArrivesAsync(run, [])),
        new("The largest packet arrives complete", run => ArrivesAsync(run, Bytes.Random(run.Factory.LargestPacket))),
        new("A packet that is too large is refused and not truncated", TooLargeAsync),
        new("A packet to port zero is refused", PortZeroAsync),
        new("Packets to an unused address do not throw or block, and have no effect on others", UnusedAddressAsync),
        new("Packets to a silent address do not block, and do not delay others", SilentAddressAsync),
        new("A transport can reach itself", ItselfAsync),
        new("The payload can be reused after sending returns", ReusedPayloadAsync),
        new("A packet does not change until its reader returns it", HeldPacketAsync),
        new("A packet has the time of its arrival", TimestampAsync),
    ];

    private static async Task ArrivesAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        byte number = 0;
        foreach (NodeAddress address in bob.Addresses)
        {
            await alice.DeliverAsync([number++, .. Bytes.EveryValue()], bob, address);
        }
    }

    private static async Task ArrivesAsync(CheckRun run, byte[] payload)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();

        await alice.DeliverAsync(payload, bob);
    }

    private static async Task SourceAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        byte number = 0;
        foreach (NodeAddress address in bob.Addresses)
        {
            IPEndPoint source = (await alice.DeliverAsync([1, number++], bob, address)).Source;
            run.Expect(
                alice.ListensAt(source),
                $"the source of the packet to be one of {string.Join(", ", alice.Transport.LocalEndPoints)}",
                $"it was {source}");

            await bob.DeliverAsync([2, number], alice, new NodeAddress("", source));
        }
    }

    private static async Task TooLargeAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();

        bool sent = await alice.TrySendAsync(new byte[TooLarge], bob.Address);

        run.Expect(!sent, $"TrySendPacket to return false for {TooLarge:N0} bytes", "it returned true");

        // A part of the large packet would arrive before this one, and fail the check.
        await alice.DeliverAsync([1], bob);
    }

    private static async Task PortZeroAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync();

        bool sent = await alice.TrySendAsync([1], new NodeAddress("", new IPEndPoint(alice.Address.EndPoint.Address, 0)));

        run.Expect(!sent, "TrySendPacket to return false for port 0", "it returned true");
    }

    private static async Task UnusedAddressAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        NodeAddress unused = await run.UnusedAddressAsync();
        IPEndPoint[] unreachable = [unused.EndPoint, new(IPAddress.Loopback, 1), new(IPAddress.IPv6Loopback, 1)];
        foreach (IPEndPoint endPoint in unreachable)
        {
            // Twice, because a network may report the failure of the first packet when the second one is sent.
            await alice.TrySendAsync([1], new NodeAddress("", endPoint));
            await alice.TrySendAsync([1], new NodeAddress("", endPoint));
        }

        await alice.DeliverAsync([2], bob);
        await bob.DeliverAsync([3], alice);
    }

    private static async Task<CheckOutcome> SilentAddressAsync(CheckRun run)
    {
        if (run.Factory.SilentAddress is not { } silent)
        {
            return CheckOutcome.NotApplicable;
        }

        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        await run.WithinAsync($"TrySendPacket to return immediately for {SilentPackets} packets to {silent}", token =>
        {
            for (int number = 0; number < SilentPackets && !token.IsCancellationRequested; number++)
            {
                alice.Transport.TrySendPacket([1], silent);
            }

            return Task.CompletedTask;
        });

        await alice.DeliverAsync([2], bob, bob.Address, isFlooded: true);
        return CheckOutcome.Passed;
    }

    private static async Task ItselfAsync(CheckRun run)
    {
        // All nodes usually have the same list of seeds, so each node connects to itself.
        Peer alice = await run.StartAsync();

        await alice.DeliverAsync([1, 2, 3], alice);
        (CheckedStream near, CheckedStream far) = await alice.OpenAsync(alice);
        await near.WriteAsync([4, 5]);
        await far.ExpectAsync([4, 5]);
    }

    private static async Task ReusedPayloadAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        byte[][] versions = [.. Enumerable.Range(0, 16).Select(number => Bytes.Random(1_000, seed: number))];
        Array.ForEach(versions, run.HasSent);
        byte[] overwritten = Bytes.Random(1_000, seed: 99);

        await run.WithinAsync("packets to arrive as they were when sending returned", async token =>
        {
            byte[] payload = new byte[1_000];
            foreach (byte[] version in versions)
            {
                version.CopyTo(payload, 0);
                alice.Transport.TrySendPacket(payload, bob.Address);
                overwritten.CopyTo(payload, 0);
            }

            await Task.CompletedTask;
        });

        // Reading until the next marker also reads the versions, and fails on any other packet. Some packets may be lost.
        for (byte marker = 1; marker <= versions.Length && versions.Count(run.WasSeen) < versions.Length / 2; marker++)
        {
            await alice.DeliverAsync([marker], bob);
        }

        int seen = versions.Count(run.WasSeen);
        run.Expect(
            seen >= versions.Length / 2,
            $"{versions.Length} different packets to arrive as they were when sending returned",
            $"only {seen} of them arrived as they were");
    }

    private static async Task HeldPacketAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        byte[] first = Bytes.Random(500);
        await alice.TrySendAsync(first, bob.Address);
        Transports.Packet held = await run.WithinAsync("a packet to arrive", token => bob.Transport.Packets.ReadAsync(token).AsTask());

        for (int number = 2; number < 34; number++)
        {
            await alice.DeliverAsync(Bytes.Random(500, seed: number), bob);
        }

        bool isUnchanged = held.Payload.Span.SequenceEqual(first);
        held.Return();
        run.Expect(isUnchanged, "a packet not yet returned to keep its bytes", "later ones have overwritten them");
    }

    private static async Task TimestampAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();

        long before = run.Factory.TimeProvider.GetTimestamp();
        long arrived = (await alice.DeliverAsync([1], bob)).Timestamp;
        long after = run.Factory.TimeProvider.GetTimestamp();

        run.Expect(
            arrived >= before && arrived <= after,
            $"a timestamp between those of sending and reading, {before} and {after}",
            $"it was {arrived}");
    }
}
