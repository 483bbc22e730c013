namespace Gossip.InstanceTests.World;

/// <summary>
/// Blocking work that can wait in virtual time. It has its own thread, which runs only while the pool's thread waits for it.
/// </summary>
internal sealed class Fiber : IDisposable
{
    [ThreadStatic]
    private static Fiber? t_current;

    private readonly AutoResetEvent _runs = new(initialState: false);
    private readonly AutoResetEvent _waits = new(initialState: false);
    private readonly Thread _thread;
    private Action? _work;
    private bool _isDisposed;

    public Fiber()
    {
        _thread = new Thread(Loop) { IsBackground = true };
        _thread.UnsafeStart();
    }

    /// <summary>The fiber that calls this, if it is one.</summary>
    public static Fiber? Current => t_current;

    public bool IsFree => _work is null;

    /// <summary>Runs work until it ends or waits.</summary>
    public void Begin(Action work)
    {
        _work = work;
        Continue();
    }

    /// <summary>Called by the work.</summary>
    /// <exception cref="IOException">The run is over.</exception>
    public void Wait(TimeProvider clock, TimeSpan time)
    {
        if (!_isDisposed)
        {
            using ITimer timer = clock.CreateTimer(_ => Continue(), null, time, Timeout.InfiniteTimeSpan);
            _waits.Set();
            _runs.WaitOne();
        }

        if (_isDisposed)
        {
            throw new IOException("The run is over.");
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _runs.Set();
        _thread.Join();
        _runs.Dispose();
        _waits.Dispose();
    }

    private void Continue()
    {
        _runs.Set();
        _waits.WaitOne();
    }

    private void Loop()
    {
        t_current = this;
        while (!_isDisposed)
        {
            _runs.WaitOne();
            _work?.Invoke();
            _work = null;
            _waits.Set();
        }
    }
}
