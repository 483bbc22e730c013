using Gossip.Simulation;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>A broadcast, or a reliable message if it has a receiver.</summary>
internal sealed class SentItem
{
    public required int Number { get; init; }

    public required VirtualNode Sender { get; init; }

    public VirtualNode? Receiver { get; init; }

    public string? Key { get; init; }

    public bool WantsAnswer { get; init; }

    /// <summary>How many reliable messages to its receiver were under way when it was sent.</summary>
    public int Ahead { get; init; }

    /// <summary><see cref="BroadcastOutcome.Dropped"/> also stands for a reliable message that has failed.</summary>
    public BroadcastOutcome? Outcome { get; set; }

    public override string ToString() => $"{(Receiver is null ? "broadcast" : "reliable message")} {Number} of {Sender.Name} ({Outcome})";
}

/// <summary>Sends the messages of a <see cref="ReaderCheck"/>, and records them.</summary>
internal sealed class ReaderTraffic(VirtualCluster cluster, VirtualNode[] members, Random random)
{
    /// <summary>Above the numbers of the loads.</summary>
    private const int FirstNumber = 1 << 29;

    private const int BroadcastsOfSender = 48;
    private const int ReliableMessages = 150;

    private readonly List<Task> _senders = [];

    public List<SentItem> Items { get; } = [];

    public bool IsOver => _senders.TrueForAll(sender => sender.IsCompleted) && Items.TrueForAll(item => item.Outcome is not null);

    /// <summary>Lets a few members await broadcasts, and perhaps one await reliable messages to another.</summary>
    public void Start()
    {
        foreach (VirtualNode sender in random.GetItems(members, random.Next(1, 4)))
        {
            _senders.Add(cluster.Simulator.Start(() => BroadcastManyAsync(sender)));
        }

        if (random.Next(2) == 0)
        {
            _senders.Add(cluster.Simulator.Start(() => SendManyAsync(random.GetItems(members, 1)[0])));
        }
    }

    public SentItem? Find(UserMessage message) => Items.ElementAtOrDefault(RunningLoad.NumberOf(message.Payload) - FirstNumber);

    public VirtualNode OtherThan(VirtualNode node) => random.GetItems(Array.FindAll(members, member => member != node), 1)[0];

    public async Task BroadcastAsync(VirtualNode sender, string? key, bool wantsAnswer)
    {
        var item = new SentItem { Number = Items.Count, Sender = sender, Key = key, WantsAnswer = wantsAnswer };
        item.Outcome = await sender.Cluster.BroadcastAsync(Record(item), key);
    }

    public async Task SendAsync(VirtualNode sender, VirtualNode receiver)
    {
        int ahead = Items.Count(other => other.Receiver == receiver && other.Outcome is null);
        var item = new SentItem { Number = Items.Count, Sender = sender, Receiver = receiver, Ahead = ahead };
        try
        {
            await sender.Cluster.SendAsync(receiver.Cluster.LocalMember, Record(item), Delivery.Reliable);
            item.Outcome = BroadcastOutcome.Sent;
        }
        catch (DeliveryFailedException)
        {
            item.Outcome = BroadcastOutcome.Dropped;
        }
    }

    private async Task BroadcastManyAsync(VirtualNode sender)
    {
        int concurrent = random.GetItems([1, 6, BroadcastsOfSender], 1)[0];
        bool usesKeys = random.Next(2) == 0;
        for (int sent = 0; sent < BroadcastsOfSender; sent += concurrent)
        {
            await Task.WhenAll([.. Enumerable.Range(0, concurrent).Select(_ => BroadcastAsync(sender, DrawKey(), DrawWantsAnswer()))]);
        }

        string? DrawKey() => usesKeys && random.Next(2) == 0 ? $"key-{random.Next(3)}" : null;

        // Otherwise the answers of a large cluster would take most of the explorer's time.
        bool DrawWantsAnswer() => random.Next(members.Length) < 3;
    }

    private async Task SendManyAsync(VirtualNode sender)
    {
        VirtualNode receiver = OtherThan(sender);
        for (int i = 0; i < ReliableMessages; i++)
        {
            await SendAsync(sender, receiver);
        }
    }

    private byte[] Record(SentItem item)
    {
        Items.Add(item);
        byte[] message = new byte[random.Next(sizeof(int), 300)];
        BitConverter.TryWriteBytes(message, FirstNumber + item.Number);
        return message;
    }
}
