using System.Threading.Channels;
using Gossip.TransportConformance.Running;
using Gossip.Transports;

namespace Gossip.TransportConformance.Checks;

/// <summary>Checks many concurrent packets.</summary>
internal static class PacketLoadChecks
{
    private const int Senders = 8;
    private const int PacketsOfEach = 200;
    private const int Length = 300;

    public static IEnumerable<TransportCheck> All =>
    [
        new("Packets of many senders are not mixed up", ManySendersAsync),
        new("Packets can be sent from many threads concurrently", ManyThreadsAsync),
        new("A slow reader does not block the sender, and loses the newest packets", SlowReaderAsync),
    ];

    private static async Task ManySendersAsync(CheckRun run)
    {
        Peer receiver = await run.StartAsync();
        Peer[] senders = await Task.WhenAll(Enumerable.Range(0, Senders).Select(_ => run.StartAsync()));

        Task<ReceivedPacket[]> receiving = ReceiveFromEachAsync(run, receiver);
        await SendUntilAsync(run, receiving, sender => senders[sender].Transport, receiver.Address);

        foreach (ReceivedPacket packet in await receiving)
        {
            Peer sender = senders[packet.Payload[0]];
            run.Expect(
                sender.ListensAt(packet.Source), $"the source {sender.Address} of a packet that was sent there", $"it was {packet.Source}");
        }
    }

    private static async Task ManyThreadsAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();

        Task<ReceivedPacket[]> receiving = ReceiveFromEachAsync(run, bob);
        await SendUntilAsync(run, receiving, _ => alice.Transport, bob.Address);
        await receiving;
    }

    private static async Task SlowReaderAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        byte[] oldest = [1], flood = Bytes.Random(200);
        int most = run.Factory.MostPacketsKept;
        await alice.TrySendAsync(oldest, bob.Address);
        await run.WithinAsync("a packet to arrive", token => bob.Transport.Packets.WaitToReadAsync(token).AsTask());
        run.HasSent(flood);
        await run.WithinAsync($"the sending of {4 * most:N0} packets, which are not read, not to block", _ =>
            CheckRun.OnOwnThread(() => SendMany(alice.Transport, flood, bob.Address, 4 * most)));

        await ExpectOldestAsync(run, bob, oldest, most);
        await alice.DeliverAsync([2], bob, bob.Address, isFlooded: true);
    }

    private static async Task ExpectOldestAsync(CheckRun run, Peer bob, byte[] oldest, int most)
    {
        ChannelReader<Packet> packets = bob.Transport.Packets;
        if (packets.CanCount)
        {
            // Wait until the packets that were sent have arrived.
            await CheckRun.UntilStalledAsync(() => packets.Count, packets.Completion);
        }

        ReceivedPacket first = Peer.Take(await run.WithinAsync("packets to arrive", token => packets.ReadAsync(token).AsTask()));
        run.Expect(first.Payload.AsSpan().SequenceEqual(oldest), "the oldest packet to be kept", "a newer one came first");

        int kept = 1;
        while (packets.TryRead(out Packet packet))
        {
            packet.Return();
            run.Expect(++kept <= most, $"at most {most:N0} of {4 * most:N0} packets to be kept for a slow reader", $"there were {kept:N0} and more");
        }
    }

    /// <summary>Sends from all senders concurrently, each on its own thread, until a packet from each has arrived.</summary>
    private static Task SendUntilAsync(CheckRun run, Task heard, Func<int, ITransport> transportOf, NodeAddress destination)
    {
        return run.WithinAsync("TrySendPacket to return immediately", token => Task.WhenAll(
            Enumerable.Range(0, Senders).Select(sender => Task.Run(() => SendAsync(sender, token), token))));

        async Task SendAsync(int sender, CancellationToken token)
        {
            byte[] payload = new byte[Length];
            do
            {
                for (int number = 0; number < PacketsOfEach; number++)
                {
                    Bytes.Stamp(payload, (byte)sender, (byte)number);
                    transportOf(sender).TrySendPacket(payload, destination);
                }

                await Task.WhenAny(heard, Task.Delay(10, token));
            }
            while (!heard.IsCompleted && !token.IsCancellationRequested);
        }
    }

    /// <summary>Reads until a packet from each sender has arrived. All packets must be complete.</summary>
    private static Task<ReceivedPacket[]> ReceiveFromEachAsync(CheckRun run, Peer receiver)
    {
        const string Expected = "packets from every sender to arrive unchanged";
        return run.WithinAsync(Expected, async token =>
        {
            var received = new List<ReceivedPacket>();
            var heard = new HashSet<byte>();
            while (heard.Count < Senders || received.Count < Senders * PacketsOfEach / 4)
            {
                ReceivedPacket packet = Peer.Take(await receiver.Transport.Packets.ReadAsync(token));
                run.Expect(
                    Bytes.IsStamped(packet.Payload, Length) && packet.Payload[0] < Senders, Expected, "one was mixed up or truncated");
                heard.Add(packet.Payload[0]);
                received.Add(packet);
            }

            return received.ToArray();
        });
    }

    private static void SendMany(ITransport transport, byte[] payload, NodeAddress destination, int count)
    {
        for (int index = 0; index < count; index++)
        {
            transport.TrySendPacket(payload, destination);
        }
    }
}
