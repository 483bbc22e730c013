using System.Collections.Immutable;
using Gossip.Scheduling;
using Gossip.Supervision;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Reports the files and folders of maps that fail or hang. It counts the rounds of a loop that runs anyway, so it needs no timer, and a
/// pause of the process is no hang.
/// </summary>
internal sealed class FileWatch(MapLog log)
{
    /// <summary>Work that takes longer hangs.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private ImmutableArray<FileWork> _all = [];

    /// <summary>The maps whose present hang is in the log.</summary>
    private string[] _logged = [];

    /// <summary>At most one for each map. They only degrade, because the maps are still served from memory.</summary>
    public IEnumerable<Condition> Conditions => _all.GroupBy(work => work.Map).SelectMany(ofMap => ofMap.SelectMany(ConditionsOf).Take(1));

    public FileWork Add(ConditionKind kind, string map, string path)
    {
        var work = new FileWork(kind, map, path);
        ImmutableInterlocked.Update(ref _all, all => all.Add(work));
        return work;
    }

    /// <summary>Lets time pass for the work that is under way. For one caller.</summary>
    public void Advance(TimeSpan time)
    {
        foreach (FileWork work in _all)
        {
            work.Advance(time);
        }

        FileWork[] hanging = [.. _all.Where(Hangs)];
        foreach (FileWork work in hanging.ExceptBy(_logged, work => work.Map))
        {
            LogHang(work.Map, work.Path);
        }

        _logged = Array.ConvertAll(hanging, work => work.Map);
    }

    /// <summary>Reports a hang until the result is disposed. While a map opens, the loop may not run yet, so this needs a timer.</summary>
    public IDisposable? WatchOpening(string map, string? path, TimeProvider time) =>
        path is null ? null : time.CreateGuardedTimer(_ => LogHang(map, path), null, Limit, Timeout.InfiniteTimeSpan);

    private void LogHang(string map, string path) => log.DiskHangs(map, path, Limit.TotalSeconds);

    private static bool Hangs(FileWork work) => work.Duration > Limit;

    private static IEnumerable<Condition> ConditionsOf(FileWork work)
    {
        string? problem = Hangs(work) ? $"It has waited for {work.Path} for over {Limit.TotalSeconds:0} s." : work.Failure;
        return problem is null ? [] : Condition.Degraded(work.Kind, $"Saving the map '{work.Map}' is at risk. {problem}");
    }
}

/// <summary>Blocking work with the file or folder of a map, which one loop does again and again. It can be read from any thread.</summary>
internal sealed class FileWork(ConditionKind kind, string map, string path)
{
    private volatile Attempt? _attempt;
    private volatile string? _failure;

    public ConditionKind Kind => kind;

    public string Map => map;

    public string Path => path;

    /// <summary>Why the latest attempt that has ended has failed; <see langword="null"/> if it has not.</summary>
    public string? Failure => _failure;

    /// <summary>For how long the present attempt has run; zero if there is none.</summary>
    public TimeSpan Duration => _attempt?.Duration ?? TimeSpan.Zero;

    /// <summary>Makes one attempt, on this thread.</summary>
    /// <param name="attempt">Returns the <see cref="Failure"/>.</param>
    public void Run(Func<string?> attempt)
    {
        _attempt = new Attempt();
        try
        {
            _failure = attempt();
        }
        finally
        {
            _attempt = null;
        }
    }

    public void Advance(TimeSpan time) => _attempt?.Advance(time);

    private sealed class Attempt
    {
        private long _ticks;

        public TimeSpan Duration => TimeSpan.FromTicks(Interlocked.Read(ref _ticks));

        public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
    }
}
