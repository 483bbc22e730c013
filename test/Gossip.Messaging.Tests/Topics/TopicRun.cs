using Gossip.Laboratory.Production;
using Gossip.Links;
using Gossip.Messaging.Links;
using Gossip.Messaging.Topics;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Topics;

/// <summary>One random run of <see cref="TopicExplorerTests"/>. Each message is its index in the list of all that were published.</summary>
internal sealed class TopicRun : IDisposable
{
    private static readonly string[] Topics = ["a", "b", "c"];

    /// <summary>The longest time for which a link can be dead without either side noticing.</summary>
    private static readonly TimeSpan Unnoticed = TimeSpan.FromSeconds(25);

    private readonly Random _random;
    private readonly MessengerFixture _messengers;
    private readonly List<Life> _lives;
    private readonly List<Reader> _readers = [];
    private readonly List<Published> _published = [];
    private readonly List<Partition> _partitions = [];
    private readonly List<string> _story = [];
    private readonly List<string> _unwritten = [];
    private readonly double _latency;

    public TopicRun(int seed)
    {
        _random = new Random(seed);
        _messengers = new MessengerFixture(_random.Next(2, 6), seed, messengers: new MessengerOptions
        {
            SubscriberDepth = _random.Next(1, 50),
            MaximumLogBytes = _random.Next(3) * 3000,
        });
        _lives = [.. Cluster.Nodes.Select((node, i) => new Life(node, _messengers[i]))];
        _latency = 0.0005 * Math.Pow(300, _random.NextDouble());
        Cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromSeconds(_latency)) };
    }

    private enum Step
    {
        Publish,
        Subscribe,
        SubscribeAgain,
        CutOff,
        CutPair,
        Heal,
        BreakLink,
        AwaitLink,
        Pause,
        Drain,
        Stop,
        Crash,
        Job,
    }

    private VirtualCluster Cluster => _messengers.Cluster;

    private TimeSpan Now => Cluster.Elapsed;

    public void Live()
    {
        _lives.ForEach(life => Subscribe(life, Topics[0]));
        _messengers.Advance(1);
        _lives.ForEach(life => Publish(life, Topics[0]));

        // A notice of unknown size covers all earlier losses. So short runs with few kinds of steps show what long ones hide.
        Step[] steps = [Step.Publish, Step.Publish, Step.Heal, .. _random.GetItems(Enum.GetValues<Step>(), _random.Next(3, 12))];
        for (int count = _random.Next(5, _random.Next(10, 120)); count > 0; count--)
        {
            Act(steps[_random.Next(steps.Length)], _random.Next(_lives.Count));
            _messengers.Advance(_random.NextDouble() * _random.Next(10) switch { 0 => 20, < 3 => 2, < 5 => 0.2, _ => 3 * _latency });
        }

        _partitions.ForEach(partition => partition.Dispose());
        _lives.ForEach(life => life.Node.Resume());
        _lives.FindAll(life => life.HasLeft).ForEach(Stop);
        _messengers.Advance(20);
        for (int node = 0; node < _lives.Count; node++)
        {
            Restart(node);
        }

        _lives[1..].ForEach(life => Join(life.Node, _lives[0].Node));
        Assert.That(Cluster.RunUntil(Cluster.AllAgree, TimeSpan.FromMinutes(10)), "no agreement");
        _messengers.Link();
        _messengers.Advance(60);
    }

    public void Check()
    {
        _readers.ForEach(CheckOrder);
        _readers.FindAll(reader => reader.IsReading).ForEach(CheckNoSilentLoss);

        Assert.That(_unwritten, Is.Empty, $"flushed writes that had not arrived\n{string.Join('\n', _story)}");
        Assert.That(_lives.Select(life => life.Map.ToDictionary()), Has.All.EquivalentTo(_lives[0].Map.ToDictionary()), "the maps");

        // All is well again, so every new message arrives.
        int first = _published.Count;
        foreach (Life life in _lives)
        {
            Array.ForEach(Topics, topic => Publish(life, topic));
            _messengers.Advance(1);
        }

        foreach (Reader reader in _readers.Where(reader => reader.IsReading))
        {
            Assert.That(reader.Messages.Count(message => message >= first), Is.EqualTo(_lives.Count), $"the last messages of {reader}");
        }
    }

    /// <summary>A node at rest holds nothing of former links, subscribers and messages.</summary>
    public void CheckMemory()
    {
        _readers.ForEach(Unsubscribe); // they lead to all other nodes
        _messengers.Advance(70);
        Dictionary<Type, int> held = HeldObjects.Count(_messengers[0].Cluster);
        Assert.That(held[typeof(PeerLink)], Is.EqualTo(_lives.Count - 1));
        Assert.That(held[typeof(Subscriber)], Is.EqualTo(_lives.Count - 1));
        Assert.That(held[typeof(LocalTopic)], Is.EqualTo(Topics.Length));
        Assert.That(held[typeof(byte[])], Is.LessThan(50));
    }

    public void Dispose() => _messengers.Dispose();

    private void Act(Step step, int node)
    {
        Life life = _lives[node];
        Life other = _lives[_random.Next(_lives.Count)];
        string topic = Topics[_random.Next(Topics.Length)];
        if (life.HasEnded || life.IsPaused)
        {
            Tell(life, "goes on");
            life.IsPaused = false;
            life.Node.Resume();
            Restart(node);
            return;
        }

        switch (step)
        {
            case Step.Publish:
                Tell(life, $"publishes from {_published.Count} to {topic}");
                for (int i = _random.Next(1, 20); i > 0; i--)
                {
                    Publish(life, topic);
                }

                break;
            case Step.Subscribe:
                Tell(life, $"subscribes to {topic}");
                Subscribe(life, topic);
                break;
            case Step.SubscribeAgain:
                Tell(life, $"ends its subscriptions of {topic}, and begins another");
                _readers.FindAll(reader => reader.Life == life && reader.Topic == topic).ForEach(Unsubscribe);
                _messengers.Advance(_random.NextDouble() * _latency);
                Subscribe(life, topic);
                break;
            case Step.CutOff:
                Tell(life, "is cut off");
                _partitions.Add(Cluster.Network.Divide([life.Node.Transport]));
                break;
            case Step.CutPair when other != life:
                Tell(life, $"is cut off from {other}");
                _partitions.Add(Cluster.Network.Divide([life.Node.Transport], [other.Node.Transport]));
                break;
            case Step.Heal when _partitions.Count > 0:
                Tell(life, "sees the last partition end");
                _partitions[^1].Dispose();
                _partitions.RemoveAt(_partitions.Count - 1);
                break;
            case Step.BreakLink:
                Tell(life, $"loses its link with {other}");
                Start(() =>
                {
                    LinkBetween(life, other)?.Abort();
                    return Task.CompletedTask;
                });
                break;
            case Step.AwaitLink:
                // The next steps fall into the first moments of a link. A fault can prevent the link, and then they run without it.
                _ = Cluster.RunUntil(() => other == life || LinkBetween(life, other) is not null, TimeSpan.FromSeconds(10));
                break;
            case Step.Pause:
                Tell(life, "pauses");
                life.IsPaused = true;
                life.Node.Pause();
                break;
            case Step.Drain:
                Tell(life, "leaves, and goes on running");
                life.HasLeft = true;
                Start(() => life.Node.Cluster.LeaveAsync());
                break;
            case Step.Job:
                RunJob(life, topic);
                break;
            case Step.Stop:
                Stop(life);
                break;
            case Step.Crash:
                CrashKind kind = _random.Next(2) == 0 ? CrashKind.MachineLost : CrashKind.ProcessLost;
                Tell(life, $"crashes: {kind}");
                life.HasEnded = true;
                life.Node.Crash(kind);
                break;
        }
    }

    private static MemberLink? LinkBetween(Life life, Life other) => life.Node.Cluster.Links.Find(other.Node.Cluster.LocalMember.Address);

    private void Tell(Life life, string action) => _story.Add($"{Now.TotalSeconds:F3} {life} {action}");

    /// <summary>Starts what the application does. Its node may be cut off, or end meanwhile.</summary>
    private void Start(Func<Task> action) => _ = Cluster.Simulator.Start(async () =>
    {
        try
        {
            await action();
        }
        catch (Exception exception) when (exception is JoinFailedException or ObjectDisposedException)
        {
            return;
        }
    });

    private void Stop(Life life)
    {
        if (!life.HasEnded)
        {
            Tell(life, "stops");
            life.HasEnded = true;
            Start(async () =>
            {
                await life.Messenger.DisposeAsync();
                await life.Node.LeaveAsync();
            });
        }
    }

    /// <summary>A short life: it starts, publishes, writes to the map and stops. If its flush succeeds, the members that it knew have both.</summary>
    private void RunJob(Life seed, string topic)
    {
        VirtualNode node = Cluster.AddNode(configure: options => options with { Seeds = [$"{seed.Node.EndPoint}"] });
        var job = new Life(node, _messengers.StartMessenger(node));
        var message = new Published(_published.Count, job, topic);
        _published.Add(message);
        Tell(job, $"is a job that joins {seed}, and publishes {message.Index} to {topic}");
        Start(async () =>
        {
            await job.Map.SetAsync(topic, message.Index);
            await job.Messenger.PublishAsync(topic, message.Index);
            message.At = Now;
            Life[] known = [.. _lives.Where(life => !life.HasEnded && node.Cluster.Members.Any(member => member.Name == life.Node.Name))];
            try
            {
                await job.Messenger.FlushAsync();
                message.ConfirmedBy = [.. known.Where(life => !life.HasEnded && node.Cluster.Members.Any(member => member.Name == life.Node.Name))];
                _unwritten.AddRange(message.ConfirmedBy.Where(life => life.Map.GetValueOrDefault(topic, -1) < message.Index).Select(life => $"{job} at {life}"));
            }
            catch (FlushFailedException failure)
            {
                Tell(job, $"is told: {failure.Message}");
            }

            job.HasEnded = true;
            await node.Cluster.LeaveAsync();
            await job.Messenger.DisposeAsync();
            await node.LeaveAsync();
        });
    }

    private void Restart(int node)
    {
        if (!_lives[node].Node.IsRunning)
        {
            VirtualNode restarted = Cluster.Restart(_lives[node].Node);
            Join(restarted, Cluster.RunningNodes.FirstOrDefault(other => other != restarted) ?? restarted);
            _messengers.Messengers[node] = _messengers.StartMessenger(restarted);
            _lives[node] = new Life(restarted, _messengers[node]);
        }
    }

    private void Join(VirtualNode node, VirtualNode seed) => Start(() => node.JoinAsync(seed));

    private void Publish(Life life, string topic)
    {
        var message = new Published(_published.Count, life, topic);
        _published.Add(message);
        Start(async () =>
        {
            await life.Messenger.PublishAsync(topic, message.Index);
            message.At = Now;
        });
    }

    private void Subscribe(Life life, string topic)
    {
        var reader = new Reader(life, topic);
        _readers.Add(reader);
        Start(async () =>
        {
            await reader.Subscription.AddAsync(topic);
            reader.First = _published.Count;
            await foreach (Received<int> message in reader.Subscription.ReadAsync())
            {
                reader.Received.Add((message, Now));
            }
        });
    }

    private void Unsubscribe(Reader reader)
    {
        reader.HasEnded = true;
        Start(async () => await reader.Subscription.DisposeAsync());
    }

    /// <summary>No message is repeated or overtaken, and each gap between two is counted before the second.</summary>
    private void CheckOrder(Reader reader)
    {
        Dictionary<Life, int> last = [];
        Dictionary<string, long> missed = [];
        foreach ((Received<int> received, _) in reader.Received.Where(entry => !entry.Item.IsEstimate))
        {
            string name = received.Publisher.Name;
            if (received.Missed > 0)
            {
                missed[name] = missed.GetValueOrDefault(name) + received.Missed;
                continue;
            }

            Published message = _published[received.Message];
            Require(message.Life.Node.Name == name && message.Topic == reader.Topic, reader, message, "has a wrong publisher or topic");
            if (last.TryGetValue(message.Life, out int former))
            {
                Require(former < message.Index, reader, message, "is repeated or late");
                int between = _published[(former + 1)..message.Index].Count(other => other.Life == message.Life && other.Topic == reader.Topic);
                Require(between == missed.GetValueOrDefault(name), reader, message, "follows a gap that was not counted right");
            }

            (last[message.Life], missed[name]) = (message.Index, 0);
        }
    }

    /// <summary>Each message since the subscription has arrived, or a notice has come after it.</summary>
    private void CheckNoSilentLoss(Reader reader)
    {
        HashSet<int> arrived = [.. reader.Messages];
        foreach (Published message in _published[reader.First..].Where(message => message.Topic == reader.Topic && message.At is not null && !arrived.Contains(message.Index)))
        {
            bool isReported = reader.Received.Exists(entry =>
                entry.At >= message.At && (entry.Item.IsEstimate || (entry.Item.Missed > 0 && entry.Item.Publisher.Name == message.Life.Node.Name)));
            Require(isReported || IsExcused(message, reader.Life), reader, message, "was lost silently");
        }
    }

    /// <summary>The limit in docs/cluster/messaging.md: a publisher that stayed out of reach to its end.</summary>
    private bool IsExcused(Published message, Life subscriber)
    {
        Published? lastHeard = _readers.Where(reader => reader.Life == subscriber).SelectMany(reader => reader.Messages)
            .Select(index => _published[index]).Where(heard => heard.Life == message.Life).MaxBy(heard => heard.Index);
        return message.Life.HasEnded && !message.ConfirmedBy.Contains(subscriber) && (lastHeard is null || message.At - lastHeard.At > Unnoticed);
    }

    private void Require(bool condition, Reader reader, Published message, string fault)
    {
        if (!condition)
        {
            throw new InvalidOperationException(
                $"At {reader}, message {message.Index} of {message.Life} {fault}. Latency: {_latency:F4} s.\n{string.Join('\n', _story)}");
        }
    }

    /// <summary>One run of a process.</summary>
    private sealed class Life(VirtualNode node, Messenger messenger)
    {
        public VirtualNode Node => node;

        public Messenger Messenger => messenger;

        public ReplicatedMap<int> Map { get; } = messenger.Map<int>("latest job");

        public bool IsPaused { get; set; }

        public bool HasLeft { get; set; }

        public bool HasEnded { get; set; }

        public override string ToString() => node.Name;
    }

    private sealed record Published(int Index, Life Life, string Topic)
    {
        /// <summary>When publishing succeeded.</summary>
        public TimeSpan? At { get; set; }

        public Life[] ConfirmedBy { get; set; } = [];
    }

    private sealed class Reader(Life life, string topic)
    {
        public Life Life { get; } = life;

        public string Topic => topic;

        public Subscription<int> Subscription { get; } = life.Messenger.Subscribe<int>();

        public List<(Received<int> Item, TimeSpan At)> Received { get; } = [];

        public IEnumerable<int> Messages => Received.Where(entry => entry.Item.Missed == 0).Select(entry => entry.Item.Message);

        /// <summary>The index of the first message after the subscription was complete.</summary>
        public int First { get; set; }

        public bool HasEnded { get; set; }

        public bool IsReading => !HasEnded && !Life.HasEnded;

        public override string ToString() => $"the subscription of {Life} to {topic} from {First}";
    }
}
