using System.Text.Json;
using Gossip.Members;
using Gossip.Security;

namespace Gossip.Tests.UserMessages.Direct;

/// <summary>A reliable message arrives once at the member it names, or its call throws, whatever the transport and the receiver.</summary>
[Category("Medium")]
[CancelAfter(120_000)]
[Parallelizable(ParallelScope.Children)]
public sealed class DeliveryTableTests
{
    private const int Count = 48;

    public enum Receiver
    {
        Healthy,
        SlowToRead,
        Stopping,
        Stopped,
        AtItsLimitOfStreams,
        Replaced,
    }

    [Test]
    public async Task A_call_that_returns_has_delivered_its_message_once(
        [Values] TransportKind transport,
        [Values] bool hasKey,
        [Values] bool isLinked,
        [Values(100, 20_000)] int length,
        [Values] Receiver state)
    {
        await using var site = new DeliverySite(transport);
        Cluster sender = await site.StartAsync(Options("sender", hasKey, isLinked));
        Cluster receiver = await site.StartAsync(Options("receiver", hasKey, isLinked) with { Limits = LimitsOf(state) });
        Member member = receiver.LocalMember;
        await JoinAsync(sender, member, isLinked);
        Task<List<int>> arrived = ReadAsync(receiver, isSlow: state == Receiver.SlowToRead);
        Task<List<int>> misdelivered = Task.FromResult<List<int>>([]);
        if (state is Receiver.Stopped or Receiver.Replaced)
        {
            await receiver.ShutdownAsync();
        }

        if (state == Receiver.Replaced)
        {
            misdelivered = ReadAsync(await site.ReplaceAsync(receiver, Options("other", hasKey, isLinked)), isSlow: false);
        }

        Task<bool>[] calls = [.. Enumerable.Range(0, Count).Select(number => TrySendAsync(sender, member, number, length))];
        if (state == Receiver.Stopping)
        {
            await Task.WhenAny(calls);
            await receiver.ShutdownAsync();
        }

        bool[] outcomes = await Task.WhenAll(calls);
        await site.ShutdownAsync();

        int[] returned = [.. Enumerable.Range(0, Count).Where(number => outcomes[number])];
        Assert.That(await arrived, Is.Unique.And.SupersetOf(returned));
        Assert.That(await misdelivered, Is.Empty);
        if (state is Receiver.Healthy or Receiver.SlowToRead)
        {
            Assert.That(returned, Has.Length.EqualTo(Count));
        }
    }

    [Test]
    public async Task A_call_that_returns_has_reached_a_member_that_is_killed_in_a_burst(
        [Values] TransportKind transport, [Values] bool hasKey, [Values] bool isLinked, [Values(100, 20_000)] int length)
    {
        await using var site = new DeliverySite(transport);
        Cluster sender = await site.StartAsync(Options("sender", hasKey, isLinked));
        (Cluster receiver, KillableTransport process) = await site.StartKillableAsync(Options("receiver", hasKey, isLinked));
        Member member = receiver.LocalMember;
        await JoinAsync(sender, member, isLinked);
        Task<List<int>> arrived = ReadAsync(receiver, isSlow: false);

        Task<bool>[] calls = [.. Enumerable.Range(0, Count).Select(number => TrySendAsync(sender, member, number, length))];
        await Task.WhenAny(calls);
        process.Kill();
        await receiver.ShutdownAsync();
        bool[] outcomes = await Task.WhenAll(calls);

        Assert.That(await arrived, Is.Unique.And.SupersetOf(Enumerable.Range(0, Count).Where(number => outcomes[number])));
    }

    [Test]
    public async Task A_call_returns_although_its_member_stops_on_the_message(
        [Values] TransportKind transport, [Values] bool hasKey, [Values] bool isLinked, [Values(100, 20_000)] int length)
    {
        await using var site = new DeliverySite(transport);
        Cluster sender = await site.StartAsync(Options("sender", hasKey, isLinked));
        Cluster receiver = await site.StartAsync(Options("receiver", hasKey, isLinked));
        await JoinAsync(sender, receiver.LocalMember, isLinked);
        Task stopped = StopOnMessageAsync(receiver);

        Assert.That(await TrySendAsync(sender, receiver.LocalMember, number: 0, length));
        await stopped;
    }

    [Test]
    public async Task A_long_text_arrives_unchanged([Values] TransportKind transport, [Values] bool hasKey, [Values] bool isLinked)
    {
        await using var site = new DeliverySite(transport);
        Cluster sender = await site.StartAsync(Options("sender", hasKey, isLinked));
        Cluster receiver = await site.StartAsync(Options("receiver", hasKey, isLinked));
        await JoinAsync(sender, receiver.LocalMember, isLinked);
        byte[] text = JsonSerializer.SerializeToUtf8Bytes(Enumerable.Range(0, 10_000).Select(id => new { id, state = "paid" }));

        await sender.SendAsync(receiver.LocalMember, text, Delivery.Reliable);

        Assert.That((await receiver.ReceiveAsync().FirstAsync()).Payload.Span.SequenceEqual(text));
    }

    private static async Task JoinAsync(Cluster sender, Member member, bool isLinked)
    {
        await sender.JoinAsync([$"{member.EndPoint}"]);
        await Eventually.Async(() => sender.Links.Count == (isLinked ? 1 : 0));
    }

    private static async Task StopOnMessageAsync(Cluster receiver)
    {
        await receiver.ReceiveAsync().FirstAsync();
        await receiver.ShutdownAsync();
    }

    /// <summary>No probe is due during a test. A packet that gets no answer is soon followed by a stream, which has time.</summary>
    private static GossipOptions Options(string name, bool hasKey, bool isLinked) => Unhurried.Node() with
    {
        NodeName = name,
        Keyring = hasKey ? new Keyring(new byte[32]) : null,
        ProbeTimeout = TimeSpan.FromMilliseconds(100),
        Rules = ProtocolRules.All with { DetectCrashes = isLinked },
    };

    private static GossipLimits LimitsOf(Receiver state) => state switch
    {
        Receiver.SlowToRead => new() { InboxDepth = 2 },
        Receiver.AtItsLimitOfStreams => new() { MaximumStreams = 8 },
        _ => new(),
    };

    private static async Task<bool> TrySendAsync(Cluster sender, Member receiver, int number, int length)
    {
        byte[] message = new byte[length];
        new Random(number).NextBytes(message);
        BitConverter.TryWriteBytes(message, number);
        try
        {
            await sender.SendAsync(receiver, message, Delivery.Reliable, TestContext.CurrentContext.CancellationToken);
            return true;
        }
        catch (DeliveryFailedException)
        {
            return false;
        }
    }

    private static async Task<List<int>> ReadAsync(Cluster receiver, bool isSlow)
    {
        List<int> numbers = [];
        await foreach (UserMessage message in receiver.ReceiveAsync())
        {
            numbers.Add(BitConverter.ToInt32(message.Payload.Span));
            await Task.Delay(TimeSpan.FromMilliseconds(isSlow ? 2 : 0), TimeProvider.System);
        }

        return numbers;
    }
}
