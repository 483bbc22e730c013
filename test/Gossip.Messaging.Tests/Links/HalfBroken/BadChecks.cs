using Gossip.Simulation;

namespace Gossip.Messaging.Tests.Links.HalfBroken;

/// <summary>Uses the instances of a <see cref="BadRun"/>. All must answer correctly, and the healthy ones must answer.</summary>
internal sealed class BadChecks(VirtualCluster cluster, List<BadInstance> all, BadInstance[] healthy, BadPlan plan)
{
    private const double Step = 0.13;

    private readonly RegularRegister _register = new();
    private readonly Dictionary<string, string> _faults = [];
    private readonly Dictionary<(string Group, int Shard), double> _idleSince = [];
    private int _steps;
    private int _published;
    private int _writes;
    private int _slowWrites;

    /// <summary>The first fault of each kind.</summary>
    public IEnumerable<string> Faults => _faults.Values;

    /// <summary>The share of the healthy members' writes that took over half a second.</summary>
    public double SlowWrites => _slowWrites / (double)_writes;

    /// <summary>The longest time that a shard had no holder, in seconds.</summary>
    public double LongestIdle { get; private set; }

    private double Now => cluster.Elapsed.TotalSeconds;

    public void Advance(double seconds)
    {
        for (; seconds > 0; seconds -= Step)
        {
            cluster.Advance(TimeSpan.FromSeconds(Math.Min(Step, seconds)));
            CheckShards();
            foreach (BadInstance instance in all.Where(instance => instance.IsAwake && !instance.Sessions.IsBehind))
            {
                instance.Start(() => ReadAsync(instance));
            }

            if (++_steps % 5 == 0)
            {
                BadInstance writer = all[_steps / 5 % all.Count];
                writer.Start(() => WriteAsync(writer));
                healthy[0].Start(TalkAsync);
            }
        }
    }

    public void Finish()
    {
        cluster.Advance(TimeSpan.FromSeconds(1));
        foreach (BadInstance instance in healthy)
        {
            Require(instance.Heard[healthy[0].Node.Name] == _published, "lost messages", instance);
            string[] named = [.. instance.Logs.Of(instance.Messenger, 253).Select(record => record.Message.Split(' ')[0])];
            Require(named.All(name => name == all[plan.Bad].Node.Name), "wrong warning", $"{instance} names {string.Join(", ", named)}");
        }
    }

    public void Require(bool condition, string kind, object? detail)
    {
        if (!condition)
        {
            _faults.TryAdd(kind, $"{Now:F1} s, {kind}: {detail}");
        }
    }

    private void CheckShards()
    {
        foreach ((string group, ShardOptions options) in BadInstance.Groups)
        {
            for (int shard = 0; shard < BadInstance.ShardCount; shard++)
            {
                (string, int) work = (group, shard);
                int holders = all.Count(instance => instance.IsAwake && instance.Work.Contains(work));
                Require(holders < 2 || !options.NeedsMajority, "two holders", work);
                _idleSince[work] = holders > 0 ? Now : _idleSince.GetValueOrDefault(work, Now);
                LongestIdle = Math.Max(LongestIdle, Now - _idleSince[work]);
                Require(LongestIdle < 30, "no holder for 30 s", work);
            }
        }
    }

    private async Task ReadAsync(BadInstance instance)
    {
        int latest = _register.Latest;
        try
        {
            int value = (await instance.Sessions.ReadAsync("key")).Value;
            Require(!instance.Node.IsRunning || _register.Allows(value, latest), "old answer", $"{instance} says {value}, not {latest}");
        }
        catch (MapBehindException exception)
        {
            Require(!healthy.Contains(instance), "refused read", $"{instance}: {exception.Message}");
        }
    }

    private async Task WriteAsync(BadInstance instance)
    {
        if (!instance.IsAwake)
        {
            return;
        }

        double began = Now;
        try
        {
            int value = _register.BeginWrite();
            await instance.Sessions.SetAsync("key", value);
            ObjectDisposedException.ThrowIf(!instance.Node.IsRunning, instance);
            _register.EndWrite(value);
        }
        catch (MapBehindException exception)
        {
            Require(!healthy.Contains(instance), "refused write", $"{instance}: {exception.Message}");
        }

        if (healthy.Contains(instance))
        {
            _writes++;
            _slowWrites += Now - began > 0.5 ? 1 : 0;
        }
    }

    private async Task TalkAsync()
    {
        double began = Now;
        await healthy[0].Messenger.PublishAsync("news", ++_published);
        HashSet<string> missing = [.. healthy.Select(instance => instance.Node.Name)];
        await foreach (Answer<int> answer in healthy[0].Messenger.AskAllAsync<int, int>(1))
        {
            missing.RemoveWhere(name => answer.IsAnswered && name == answer.Member.Name);
            if (missing.Count == 0)
            {
                break;
            }
        }

        Require(missing.Count == 0, "unanswered request", string.Join(", ", missing));
        Require(Now - began < 0.5, "late request", $"{Now - began:F1} s");
    }
}
