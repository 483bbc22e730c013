using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Gossip.Security;

namespace Gossip.Caching.Tests.Distributed.Processes;

/// <summary>The ways in which platforms replace the instances of an application.</summary>
internal enum Rollout
{
    /// <summary>One at a time, an old one is stopped when a new one is ready. The next one starts while it drains, as in Kubernetes.</summary>
    NewFirst,

    /// <summary>One at a time, a new one takes the name and the port of an old one that has ended.</summary>
    InPlace,

    /// <summary>All old ones stop together when all new ones are ready.</summary>
    AllTogether,
}

/// <summary>The processes of an application, the platform that replaces them, and the load balancer in front of them.</summary>
internal sealed class Farm(int size) : IAsyncDisposable
{
    private readonly string _key = Convert.ToBase64String(Keyring.GenerateKey());
    private readonly ConcurrentQueue<string> _history = new();
    private ImmutableList<CounterProcess> _all = [];
    private uint _turn;

    /// <summary>The step of the present deployment at which a process is killed, counted down.</summary>
    private int _stepsToKill = -1;
    private Random _random = new();

    public int Kills { get; private set; }

    /// <summary>What was done to the processes, and what they logged, by time.</summary>
    public string Transcript => string.Join(
        '\n', _all.SelectMany(instance => instance.Transcript.Split('\n').Select(line => $"{line} [{instance}]")).Concat(_history).Order(StringComparer.Ordinal));

    private CounterProcess[] Running => [.. _all.Where(instance => !instance.Process.HasExited)];

    private CounterProcess[] Staying => [.. Running.Where(instance => !instance.IsEnding)];

    /// <summary>Round robin. Like a real load balancer, it learns late that an instance stops, and still sends it requests.</summary>
    public CounterProcess Next()
    {
        CounterProcess[] serving = [.. Running.Where(instance => instance.Address is not null)];
        return serving[Interlocked.Increment(ref _turn) % serving.Length];
    }

    public void Note(string text) => _history.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} === {text}");

    /// <summary>Starts instances one after another until there are enough.</summary>
    public async Task FillAsync()
    {
        while (Staying.Length < size)
        {
            await AddAsync();
        }
    }

    /// <summary>Replaces all instances. At one of the steps, a random process is killed: one that starts, serves or drains, but never the last that is ready.</summary>
    public async Task DeployAsync(Rollout rollout, Random random)
    {
        Note($"deployment {rollout}");
        (_random, _stepsToKill) = (random, random.Next(rollout == Rollout.AllTogether ? size + 1 : 2 * size));
        CounterProcess[] old = Staying;
        if (rollout == Rollout.AllTogether)
        {
            while (Staying.Except(old).Count() < size)
            {
                await AddAsync();
            }

            await StopAsync(old);
        }

        foreach (CounterProcess instance in rollout == Rollout.AllTogether ? [] : old)
        {
            if (rollout == Rollout.NewFirst)
            {
                await AddAsync();
                await StopAsync(instance);
            }
            else
            {
                await FillAsync();
                await StopAsync(instance);
                await instance.Process.ExitAsync(Patience.Limit);
                await AddAsync(instance.EndPoint);
            }
        }

        await FillAsync();
        await Task.WhenAll(old.Select(instance => instance.Process.ExitAsync(Patience.Limit)));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (CounterProcess instance in _all)
        {
            await instance.DisposeAsync();
        }
    }

    /// <summary>Starts an instance, and another one if that is killed. Its seeds are all that run, as a name in DNS would give them.</summary>
    private async Task AddAsync(IPEndPoint? endPoint = null)
    {
        endPoint ??= FreePort.Next();
        CounterProcess instance;
        do
        {
            instance = new CounterProcess(endPoint, Running.Select(other => other.EndPoint), _key);
            _all = _all.Add(instance);
            Note($"{instance} starts");
            if (_stepsToKill-- == 0)
            {
                // From its first message on, the node joins and loads.
                await instance.Process.Output.WaitForAsync(_ => true, Patience.Limit, $"{instance} logs");
                await KillAsync(within: 600);
            }

            Assert.That(await instance.Started.WaitAsync(Patience.Limit) is not null || instance.IsEnding, Is.True, $"{instance} starts");
        }
        while (instance.IsEnding);
    }

    private async Task StopAsync(params CounterProcess[] instances)
    {
        await Task.WhenAll(instances.Where(instance => !instance.IsEnding).Select(instance =>
        {
            Note($"{instance} stops");
            instance.IsEnding = true;
            return instance.Process.SignalAsync("TERM");
        }));
        if (_stepsToKill-- == 0)
        {
            await KillAsync(within: 50);
        }
    }

    /// <param name="within">The longest delay, in milliseconds.</param>
    private async Task KillAsync(int within)
    {
        (int delay, int choice) = (_random.Next(within), _random.Next());
        await Task.Delay(delay);
        CounterProcess[] running = Running;
        CounterProcess[] spare = [.. running.Where(instance => running.Any(other => other != instance && other.IsReady))];
        if (spare.Length > 0)
        {
            CounterProcess victim = spare[choice % spare.Length];
            Note($"{victim} is killed while it {(victim.IsEnding ? "drains" : victim.IsReady ? "serves" : "starts")}");
            victim.IsEnding = true;
            await victim.KillAsync();
            Kills++;
        }
        else
        {
            _stepsToKill = 0;
        }
    }
}
