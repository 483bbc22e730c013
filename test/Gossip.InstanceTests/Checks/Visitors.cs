using Gossip.InstanceTests.World;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.InstanceTests.Checks;

/// <summary>
/// The requests of each instance, for as long as its web server takes any: one visitor reads all keys, another writes some
/// again and again, and others log in and out.
/// </summary>
internal sealed class Visitors(Site site, Checker checker)
{
    private static readonly DistributedCacheEntryOptions Session = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };
    private static readonly DistributedCacheEntryOptions Lasting = new();

    private readonly Logins _logins = new(site, checker.Keys);
    private readonly HealthWatch _health = new(site, checker);
    private readonly Key[] _rewritten = [.. checker.Keys];

    /// <summary>When the last reading of all keys, and the last write, began that succeeded.</summary>
    private readonly Dictionary<Instance, double> _read = [], _written = [];

    /// <summary>The instances that lack the one key which is otherwise never written again.</summary>
    private readonly HashSet<Instance> _lackOrder = [];

    /// <summary>The instance of each request that is under way.</summary>
    private readonly List<Instance> _asked = [];

    /// <summary>Whether the visitors begin no requests.</summary>
    public bool Rest { get; set; }

    public bool AwaitAnswers => _asked.Exists(instance => !instance.HasEnded);

    public bool HasWorkedSince(Instance instance, double time) =>
        _read.GetValueOrDefault(instance, -1) >= time && _written.GetValueOrDefault(instance, -1) >= time;

    public Task VisitAsync(Instance instance, CancellationToken closing) => Task.WhenAll(
        RepeatAsync(instance, ReadAllAsync, _read, first: 0, closing),
        RepeatAsync(instance, WriteOneAsync, _written, first: 0.05, closing),
        RepeatAsync(instance, LogInOrOutAsync, succeeded: [], first: 0.05, closing));

    public void ObserveHealth() => _health.Observe(hasVisitors: !Rest);

    /// <summary>Reads each key on all instances.</summary>
    public Task CompareCopiesAsync() => Task.WhenAll(checker.Keys.Select(CompareAsync));

    private async Task CompareAsync(Key key)
    {
        Dictionary<Instance, int?> answers = [];
        foreach (Instance instance in site.Running.ToList())
        {
            try
            {
                answers[instance] = await ReadAsync(instance, key);
            }
            catch (MapBehindException exception)
            {
                checker.Fail(Rule.ServiceReturns, $"{instance} has stopped serving again. {exception.Message}");
                return;
            }
        }

        checker.JudgeAtRest(key, answers);
    }

    private async Task<int?> ReadAsync(Instance instance, Key key)
    {
        byte[]? value = await instance.Cache.GetAsync(key.Name);
        return checker.Bugs.ChangeAnswer(instance, key, value is null ? null : BitConverter.ToInt32(value));
    }

    private async Task RepeatAsync(
        Instance instance, Func<Instance, Task> request, Dictionary<Instance, double> succeeded, double first, CancellationToken closing)
    {
        double pause = first;
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(pause + 0.001), instance.Clock, closing)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (closing.IsCancellationRequested || instance.HasEnded)
            {
                return;
            }

            if (Rest)
            {
                pause = 0.25;
                continue;
            }

            double began = site.Clock.Now;
            _asked.Add(instance);
            try
            {
                checker.Bugs.ThrowIfRefused(instance);
                await request(instance);
                succeeded[instance] = began;
                checker.JudgeRequest(instance, began, refusal: null);
            }
            catch (Exception exception) when (exception is MapBehindException || (exception.InnerException ?? exception) is IOException)
            {
                site.Trace(instance, $"a request fails: {exception.Message}");
                checker.JudgeRequest(instance, began, exception.Message);
            }
            catch (Exception exception) when (!instance.HasEnded)
            {
                checker.Fail(Rule.ServiceReturns, $"A request to {instance} threw {exception}");
            }

            _asked.Remove(instance);
            pause = 0.5 * instance.Random.NextDouble();
        }
    }

    private async Task ReadAllAsync(Instance instance)
    {
        foreach (Key key in checker.Keys.ToArray())
        {
            Write? latest = key.Latest;
            int? value = await ReadAsync(instance, key);
            if (!instance.HasEnded)
            {
                checker.Judge(instance, key, latest, value);
            }

            if (key == checker.Order && value is null)
            {
                _lackOrder.Add(instance);
            }
        }
    }

    private async Task LogInOrOutAsync(Instance instance)
    {
        bool takesVisitors = instance.IsReady || instance.Serves;
        if (!takesVisitors || _logins.Begin(instance) is not { } write)
        {
            return;
        }

        try
        {
            await WriteAsync(instance, write);
        }
        finally
        {
            _logins.End(write);
        }
    }

    private Task WriteOneAsync(Instance instance)
    {
        Key key = _lackOrder.Contains(instance) ? checker.Order : _rewritten[instance.Random.Next(1, _rewritten.Length)];
        return WriteAsync(instance, key.Begin(instance, isRemoval: key != checker.Order && instance.Random.Next(4) == 0, site.Clock.Now));
    }

    private async Task WriteAsync(Instance instance, Write write)
    {
        Key key = write.Key;
        _health.NoteWrite(instance);
        if (write.IsRemoval)
        {
            await instance.Cache.RemoveAsync(key.Name);
        }
        else
        {
            await instance.Cache.SetAsync(key.Name, BitConverter.GetBytes(write.Number), key == _rewritten[^1] ? Session : Lasting);
        }

        if (!instance.HasEnded)
        {
            _lackOrder.RemoveWhere(other => other == instance && key == checker.Order);
            _health.NoteReturn(instance);
            checker.Return(write);
            site.Trace(instance, $"has written {write}");
        }
    }
}
