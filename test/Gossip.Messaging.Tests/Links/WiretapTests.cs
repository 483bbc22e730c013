using System.Buffers.Binary;
using System.Net;
using System.Text;
using Gossip.Links;
using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.TestSupport.Doubles;
using Gossip.Wire;

namespace Gossip.Messaging.Tests.Links;

/// <summary>What an outsider gains from a recording of all traffic between two members.</summary>
public sealed class WiretapTests
{
    private static readonly byte[] Key = Keyring.GenerateKey();

    private readonly List<RecordingTransport> _taps = [];

    private IEnumerable<byte[]> Recordings => _taps.SelectMany(tap => (byte[][])
    [
        .. tap.Packets.Select(packet => packet.Bytes),
        .. tap.Streams.SelectMany(stream => new[] { stream.Bytes.ToArray(), stream.Answer.ToArray() }),
    ]);

    [Test]
    public void No_kind_of_traffic_can_be_read_if_there_is_a_key([Values] bool hasKey, [Values] bool losesPackets)
    {
        using MessengerFixture messengers = Start(hasKey);
        messengers.Cluster.Network.Conditions = new LinkConditions { PacketLoss = losesPackets ? 1 : 0 };
        messengers.Advance(30);

        string[] secrets = [.. SendEachKind(messengers, from: 0), .. SendEachKind(messengers, from: 1), "node-0", "node-1"];

        Assert.That(secrets.Where(IsReadable), hasKey ? Is.Empty : Is.EqualTo(secrets));
    }

    [Test]
    public void Another_application_is_sent_no_topic_or_entry_of_this_one([Values("", "blog")] string application)
    {
        using var messengers = new MessengerFixture(1, configure: options => Tap(options, hasKey: false));
        VirtualNode other = messengers.Cluster.AddNode(configure: options => Tap(options, hasKey: false));
        messengers.Cluster.Run(() => other.JoinAsync(messengers.Cluster.Nodes[0]));
        var named = new MessengerOptions { Application = application };
        messengers.Messengers.Add(messengers.Cluster.Run(() => Task.FromResult(Messenger.Start(other.Cluster, named))));
        messengers.Link();
        messengers[1].Map<string>("map");

        messengers.Collect<string>(0, MessageScope.Application, "our topic");
        ReplicatedMap<string> map = messengers[0].Map<string>("map", new() { Scope = MessageScope.Application });
        messengers.Cluster.Run(async () => await map.SetAsync("our key", "our value"));
        messengers.Advance(60);

        string[] secrets = ["our topic", "our key", "our value"];
        Assert.That(secrets.Where(IsReadable), application == "" ? Is.EqualTo(secrets) : Is.Empty);
    }

    [Test]
    public void Both_sides_of_each_link_and_stream_bring_a_new_secret()
    {
        using MessengerFixture messengers = Start(hasKey: true);
        for (int from = 0; from < 2; from++)
        {
            SendStream(messengers, from, "first");
            SendStream(messengers, from, "second");
            messengers.LinkBetween(from, 1 - from)!.Abort();
            messengers.Advance(5);
        }

        List<byte[]> secrets = [];
        foreach ((MemoryStream request, MemoryStream answer, _) in _taps.SelectMany(tap => tap.Streams))
        {
            byte[] first = FirstMessage(request);
            bool isPing = first[0] == (byte)MessageType.Ping;
            if (isPing && PingMessage.TryRead(first.AsMemory(1), out PingMessage ping) && !ping.LinkSecret.IsEmpty)
            {
                Assert.That(AckMessage.TryRead(FirstMessage(answer).AsMemory(1), out AckMessage ack));
                secrets.AddRange(ack.Payload.IsEmpty ? [ping.LinkSecret.ToArray()] : [ping.LinkSecret.ToArray(), ack.Payload.ToArray()]);
            }
        }

        Assert.That(secrets, Has.Count.AtLeast(2 * 7).And.All.Length.EqualTo(LinkCipher.KeyLength));
        Assert.That(secrets.Select(Convert.ToHexString), Is.Unique);
    }

    [Test]
    public void A_recorded_link_or_stream_delivers_nothing_again([Values(0, 1)] int from)
    {
        using MessengerFixture messengers = Start(hasKey: true);
        List<Received<string>> received = messengers.Collect<string>(1 - from, "payments");
        messengers.Publish(from, "payments", "pay 100");
        SendStream(messengers, from, "pay 200");
        messengers.Advance(1);
        Link link = messengers.LinkBetween(0, 1)!;
        using StreamAcceptor acceptor = messengers[1 - from].ListenForStreams("stream");
        Task<Stream?> accepting = messengers.Cluster.Simulator.Start(async () => await acceptor.AcceptAsync());
        InMemoryTransport outsider = messengers.Cluster.Network.CreateTransport();
        messengers.Cluster.Run(async () => await outsider.StartAsync(CancellationToken.None));

        foreach ((MemoryStream recording, _, IPEndPoint to) in _taps.SelectMany(tap => tap.Streams).ToArray())
        {
            messengers.Cluster.Run(() => ReplayAsync(messengers, outsider, recording.ToArray(), to));
        }

        messengers.Advance(15);
        Assert.That(received.Select(message => message.Message), Is.EqualTo(["pay 100"]));
        Assert.That((accepting.IsCompleted, link.IsOpen), Is.EqualTo((false, true)));
    }

    /// <summary>Sends the first message, and the rest once that is answered.</summary>
    private static async Task ReplayAsync(MessengerFixture messengers, InMemoryTransport outsider, byte[] recording, IPEndPoint to)
    {
        await using Stream stream = await outsider.ConnectAsync(new NodeAddress("", to), CancellationToken.None);
        int length = FirstFrameLength(recording);
        await stream.WriteAsync(recording.AsMemory(0, length));
        if (length < recording.Length)
        {
            Assert.That(await stream.ReadAsync(new byte[1000]), Is.Positive);
            await stream.WriteAsync(recording.AsMemory(length));
            await Task.Delay(TimeSpan.FromSeconds(1), messengers.Cluster.Simulator.Time);
        }
    }

    /// <returns>The texts that were sent, one for each kind of traffic.</returns>
    private static List<string> SendEachKind(MessengerFixture messengers, int from)
    {
        Messenger sender = messengers[from];
        Messenger receiver = messengers[1 - from];
        Member to = receiver.Cluster.LocalMember;
        List<string> secrets = [];
        messengers.Collect<string>(1 - from, "topic");
        receiver.Map<string>("map");
        receiver.Answer<string, string>((_, _, _) => ValueTask.FromResult(Secret("answer")));
        messengers.Cluster.Run(async () =>
        {
            await sender.Cluster.ChangeTagsAsync(tags => tags["tag"] = Secret("tag"));
            await sender.Cluster.SendAsync(to, Utf8(Secret("packet")), Delivery.BestEffort);
            await sender.Cluster.SendAsync(to, Utf8(Secret("short message")), Delivery.Reliable);
            await sender.Cluster.SendAsync(to, Utf8(Secret("long message").PadRight(20_000)), Delivery.Reliable);
            await sender.Cluster.BroadcastAsync(Utf8(Secret("broadcast")));
            await sender.PublishAsync("topic", Secret("topic"));
            await sender.AskAsync<string, string>(to, Secret("request"));
            await sender.Map<string>("map").SetAsync("key", Secret("entry"));
        });
        SendStream(messengers, from, Secret("stream"));
        messengers.Advance(5);
        return secrets;

        string Secret(string kind)
        {
            secrets.Add($"{kind} of {from}");
            return secrets[^1];
        }
    }

    private static void SendStream(MessengerFixture messengers, int from, string text) => messengers.Cluster.Run(async () =>
    {
        using StreamAcceptor acceptor = messengers[1 - from].ListenForStreams("stream");
        await using Stream dialled = await messengers[from].OpenStreamAsync(messengers[1 - from].InstanceId, "stream");
        await using Stream accepted = (await acceptor.AcceptAsync())!;
        await dialled.WriteAsync(Utf8(text));
        Assert.That(await accepted.ReadAsync(new byte[100]), Is.EqualTo(text.Length));
        await accepted.WriteAsync(Utf8(text));
        Assert.That(await dialled.ReadAsync(new byte[100]), Is.EqualTo(text.Length));
    });

    private static byte[] FirstMessage(MemoryStream recording)
    {
        byte[] bytes = recording.ToArray();
        byte[] message = new byte[bytes.Length];
        ReadOnlySpan<byte> payload = bytes.AsSpan(EncryptedFrame.HeaderLength..FirstFrameLength(bytes));
        Assert.That(EncryptedFrame.TryOpen(payload, new Keyring(Key), [], message, out int length));
        return message[..length];
    }

    private static int FirstFrameLength(byte[] recording) =>
        EncryptedFrame.HeaderLength + BinaryPrimitives.ReadInt32BigEndian(recording.AsSpan(1));

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private bool IsReadable(string text) => Recordings.Any(bytes => bytes.AsSpan().IndexOf(Utf8(text)) >= 0);

    private MessengerFixture Start(bool hasKey) => new(2, configure: options => Tap(options, hasKey));

    private GossipOptions Tap(GossipOptions options, bool hasKey)
    {
        _taps.Add(new RecordingTransport(options.Transport!));
        return options with { Transport = _taps[^1], Keyring = hasKey ? new Keyring(Key) : null, EnableCompression = false };
    }
}
