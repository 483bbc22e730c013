using Gossip.Messaging.Links;
using Gossip.Messaging.Topics;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Production;

namespace Gossip.Messaging.Tests;

/// <summary>Random clusters with partitions, pauses, crashes and restarts, while members publish, subscribe and unsubscribe.</summary>
public sealed class TopicExplorerTests
{
    private const string FirstSeed = "GOSSIP_TOPIC_SEED";

    [Test]
    public void No_message_is_repeated_reordered_or_missed_silently()
    {
        int first = int.TryParse(Environment.GetEnvironmentVariable(FirstSeed), out int seed) ? seed : 1;
        for (int i = 0; i < 40; i++)
        {
            Explore(first + i);
        }
    }

    [Test]
    [Category("Long")]
    public void No_message_is_repeated_reordered_or_missed_silently_in_many_runs()
    {
        int first = Environment.TickCount & 0xffffff;
        TestContext.Out.WriteLine($"{FirstSeed}={first}");
        for (int i = 0; i < 500; i++)
        {
            Explore(first + i);
        }
    }

    private static void Explore(int seed)
    {
        try
        {
            using var run = new TopicRun(seed);
            run.Live();
            run.Check();
            run.CheckMemory();
        }
        catch (Exception exception)
        {
            throw new AssertionException($"Seed {seed} ({FirstSeed}={seed} repeats it): {exception.Message}", exception);
        }
    }
}

/// <summary>One random run.</summary>
internal sealed class TopicRun : IDisposable
{
    private static readonly string[] Topics = ["a", "b", "c"];

    private readonly Random _random;
    private readonly MessengerFixture _messengers;
    private readonly List<Reader> _readers = [];
    private readonly Dictionary<(string Publisher, string Topic), long> _published = [];
    private readonly Dictionary<int, int> _lives = [];
    private readonly List<Partition> _partitions = [];

    public TopicRun(int seed)
    {
        _random = new Random(seed);
        _messengers = new MessengerFixture(_random.Next(2, 6), seed, messengers: new MessengerOptions
        {
            SubscriberDepth = _random.Next(1, 50),
            MaximumLogBytes = _random.Next(3) * 3000,
        });
    }

    private VirtualCluster Cluster => _messengers.Cluster;

    private int Count => _messengers.Messengers.Count;

    public void Live()
    {
        for (int step = 0; step < 150; step++)
        {
            Act(_random.Next(100), _random.Next(Count));
            _messengers.Advance(_random.NextDouble() * (_random.Next(10) == 0 ? 20 : 0.2));
        }

        // Then all is well again, and everybody publishes once more.
        _partitions.ForEach(partition => partition.Dispose());
        for (int node = 0; node < Count; node++)
        {
            Current(node).Resume();
            Restart(node);
        }

        Assert.That(Cluster.RunUntil(Cluster.AllAgree, TimeSpan.FromMinutes(10)), "no agreement");
        _messengers.Link();
        _messengers.Advance(5);
        foreach (string topic in Topics)
        {
            for (int node = 0; node < Count; node++)
            {
                Publish(node, topic);
            }
        }

        _messengers.Advance(5);
    }

    public void Check() => Assert.Multiple(() => _readers.ForEach(reader => reader.Check(_published, [.. Enumerable.Range(0, Count).Select(NameOf)])));

    /// <summary>A node at rest holds nothing of former links, subscribers and messages.</summary>
    public void CheckMemory()
    {
        _readers.ForEach(reader => reader.Stop()); // they lead to all other nodes
        _messengers.Advance(70);
        Dictionary<Type, int> held = HeldObjects.Count(_messengers[0].Cluster);
        Assert.That(held[typeof(PeerLink)], Is.EqualTo(Count - 1));
        Assert.That(held[typeof(Subscriber)], Is.EqualTo(Count - 1));
        Assert.That(held[typeof(LocalTopic)], Is.EqualTo(Topics.Length));
        Assert.That(held[typeof(byte[])], Is.LessThan(50));
    }

    public void Dispose() => _messengers.Dispose();

    private void Act(int choice, int node)
    {
        VirtualNode current = Current(node);
        switch (choice)
        {
            case < 60 when current.IsRunning:
                string topic = Topics[_random.Next(Topics.Length)];
                for (int i = _random.Next(1, 20); i > 0; i--)
                {
                    Publish(node, topic);
                }

                break;
            case < 70 when current.IsRunning:
                _readers.Add(new Reader(_messengers, node, NameOf(node), Topics[_random.Next(Topics.Length)]));
                break;
            case < 75 when _readers.Count > 0:
                _readers[_random.Next(_readers.Count)].Stop();
                break;
            case < 82:
                _partitions.Add(Cluster.Network.Divide([current.Transport]));
                break;
            case < 92 when _partitions.Count > 0:
                _partitions[^1].Dispose();
                _partitions.RemoveAt(_partitions.Count - 1);
                break;
            case < 95 when current.IsRunning:
                current.Pause();
                break;
            case < 97:
                current.Resume();
                break;
            case < 99 when current.IsRunning:
                _readers.FindAll(reader => reader.Node == NameOf(node)).ForEach(reader => reader.Die());
                current.Crash(_random.Next(2) == 0 ? CrashKind.MachineLost : CrashKind.ProcessLost);
                break;
            default:
                Restart(node);
                break;
        }
    }

    private VirtualNode Current(int node) => Cluster.Nodes.Last(candidate => candidate.Name == $"node-{node}");

    private string NameOf(int node) => $"node-{node}/{_lives.GetValueOrDefault(node)}";

    private void Restart(int node)
    {
        VirtualNode former = Current(node);
        if (former.IsRunning)
        {
            return;
        }

        _lives[node] = _lives.GetValueOrDefault(node) + 1;
        VirtualNode restarted = Cluster.Restart(former);
        VirtualNode seed = Cluster.RunningNodes.FirstOrDefault(other => other != restarted) ?? restarted;
        _ = Cluster.Simulator.Start(async () =>
        {
            try
            {
                await restarted.JoinAsync(seed);
            }
            catch (Exception exception) when (exception is JoinFailedException or ObjectDisposedException)
            {
                // The seed is cut off, and the others find this node later. Or the node has crashed again.
                return;
            }
        });
        _messengers.Messengers[node] = _messengers.StartMessenger(restarted);
    }

    private void Publish(int node, string topic)
    {
        (string, string) series = (NameOf(node), topic);
        long number = _published.GetValueOrDefault(series) + 1;
        _published[series] = number;
        Messenger messenger = _messengers[node];
        _ = Cluster.Simulator.Start(async () => await messenger.PublishAsync(topic, $"{NameOf(node)}:{number}"));
    }

    /// <summary>One subscription.</summary>
    private sealed class Reader
    {
        private readonly List<Received<string>> _received = [];
        private readonly Subscription<string> _subscription;
        private readonly MessengerFixture _messengers;
        private readonly string _topic;
        private bool _isOver;

        public Reader(MessengerFixture messengers, int node, string name, string topic)
        {
            Node = name;
            _messengers = messengers;
            _topic = topic;
            _subscription = messengers[node].Subscribe<string>();
            _ = messengers.Cluster.Simulator.Start(async () =>
            {
                await _subscription.AddAsync(topic);
                await foreach (Received<string> message in _subscription.ReadAsync())
                {
                    _received.Add(message);
                }
            });
        }

        public string Node { get; }

        public void Stop()
        {
            _isOver = true;
            _ = _messengers.Cluster.Simulator.Start(async () => await _subscription.DisposeAsync());
        }

        /// <summary>Its process ended.</summary>
        public void Die() => _isOver = true;

        /// <param name="published">How many messages each publisher sent to each topic.</param>
        /// <param name="latest">The publishers that still live. Each has published at the end, when all was well.</param>
        public void Check(Dictionary<(string Publisher, string Topic), long> published, HashSet<string> latest)
        {
            Dictionary<string, long> last = [];
            Dictionary<string, long> missed = [];
            foreach (Received<string> message in _received.Where(message => !message.IsEstimate))
            {
                if (message.Missed > 0)
                {
                    missed[message.Publisher.Name] = missed.GetValueOrDefault(message.Publisher.Name) + message.Missed;
                    continue;
                }

                string[] parts = message.Message.Split(':');
                long number = long.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture);
                string publisher = message.Publisher.Name;
                Assert.That(parts[0], Does.StartWith(publisher + "/"));
                if (last.TryGetValue(parts[0], out long former))
                {
                    Assert.That(number, Is.GreaterThan(former), $"{Node} got {message.Message} of {_topic} after {former}");
                    Assert.That(
                        number - former - 1,
                        Is.LessThanOrEqualTo(missed.GetValueOrDefault(publisher)),
                        $"{Node} got {message.Message} of {_topic} after {former}, and was told of {missed.GetValueOrDefault(publisher)} missed ones");
                }

                last[parts[0]] = number;
                missed[publisher] = 0;
            }

            if (_isOver)
            {
                return;
            }

            foreach (((string publisher, string topic), long count) in published)
            {
                if (topic == _topic && latest.Contains(publisher))
                {
                    Assert.That(last.GetValueOrDefault(publisher), Is.EqualTo(count), $"{Node} misses the last message of {publisher} to {_topic}; it got {string.Join(", ", _received.TakeLast(20).Select(message => message.Missed > 0 ? $"{message.Missed} missed of {message.Publisher.Name}" : message.Message))}");
                }
            }
        }
    }
}
