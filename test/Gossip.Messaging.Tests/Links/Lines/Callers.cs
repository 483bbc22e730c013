namespace Gossip.Messaging.Tests.Links.Lines;

/// <summary>Makes calls until it is stopped, and records how they end. Times are in seconds.</summary>
internal sealed class Callers
{
    /// <summary>Keeps a caller whose calls fail immediately from looping without the clock.</summary>
    private const double PauseAfterFailure = 0.1;

    private const double ShortestTimer = 0.001;

    private readonly LineCluster _cluster;
    private readonly Call _call;
    private readonly List<string> _failures = [];
    private bool _isStopped;

    private Callers(LineCluster cluster, Call call)
    {
        _cluster = cluster;
        _call = call;
    }

    /// <summary>The number of calls that have not ended.</summary>
    public int Open { get; private set; }

    public int Succeeded { get; private set; }

    /// <summary>The message of each call that has failed.</summary>
    public IReadOnlyList<string> Failures => _failures;

    /// <summary>The time of the longest call that has ended.</summary>
    public double Longest { get; private set; }

    /// <summary>Starts callers that each begin the next call when the last one has ended.</summary>
    public static Callers InLoops(LineCluster cluster, Call call, int bytes, int count)
    {
        var callers = new Callers(cluster, call);
        foreach (int caller in Enumerable.Range(0, count))
        {
            cluster.Start(() => callers.RepeatAsync(caller, new byte[bytes]));
        }

        return callers;
    }

    /// <summary>Starts calls at a steady rate, however many are open, as the requests of a server do.</summary>
    public static Callers AtRate(LineCluster cluster, Call call, int bytes, int perSecond)
    {
        var callers = new Callers(cluster, call);
        cluster.Start(() => callers.PaceAsync(bytes, perSecond));
        return callers;
    }

    /// <summary>Begins no more calls.</summary>
    public void Stop() => _isStopped = true;

    /// <summary>Begins no more calls, and waits for those that are open.</summary>
    public void Finish()
    {
        Stop();
        _cluster.WaitUntil(() => Open == 0, "all calls have ended");
    }

    private async Task RepeatAsync(int caller, byte[] message)
    {
        while (!_isStopped)
        {
            if (!await TryCallAsync(caller, message))
            {
                await _cluster.DelayAsync(PauseAfterFailure);
            }
        }
    }

    private async Task PaceAsync(int bytes, int perSecond)
    {
        List<Task> calls = [];
        double began = _cluster.Now;
        while (!_isStopped)
        {
            while (calls.Count < (_cluster.Now - began) * perSecond)
            {
                calls.Add(TryCallAsync(calls.Count, new byte[bytes]));
            }

            await _cluster.DelayAsync(Math.Max(1.0 / perSecond, ShortestTimer));
        }

        await Task.WhenAll(calls);
    }

    private async Task<bool> TryCallAsync(int caller, byte[] message)
    {
        double began = _cluster.Now;
        Open++;
        try
        {
            await _call(caller, message);
            Succeeded++;
            return true;
        }
        catch (Exception exception)
        {
            _failures.Add(exception.Message);
            return false;
        }
        finally
        {
            Open--;
            Longest = Math.Max(Longest, _cluster.Now - began);
        }
    }
}
