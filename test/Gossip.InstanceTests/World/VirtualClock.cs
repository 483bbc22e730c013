namespace Gossip.InstanceTests.World;

/// <summary>
/// Virtual time for code that uses the thread pool. The process has one pool thread, so work runs in an order that repeats. Whenever the
/// pool has nothing left to do, the clock jumps to the next timer. So the framework's host runs unchanged, and no work can escape.
/// </summary>
internal sealed class VirtualClock : TimeProvider, IThreadPoolWorkItem
{
    private const int MostTurnsAtOneInstant = 1_000_000;
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly PriorityQueue<(VirtualTimer Timer, long Order), (long Due, long Order)> _timers = new();
    private readonly TaskCompletionSource _ended = new();
    private Func<Task>? _begin;
    private Task? _body;
    private long _ticks;
    private long _order;
    private int _turns;

    /// <summary>The seconds since the start.</summary>
    public double Now => (double)_ticks / TimeSpan.TicksPerSecond;

    /// <summary>The number of timers that have fired, which includes each arrival from the network.</summary>
    public long Events { get; private set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <summary>Must be the first thing that the program does.</summary>
    public static void TakeThreadPool()
    {
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
        {
            throw new InvalidOperationException("The thread pool cannot be limited to one thread.");
        }
    }

    public override DateTimeOffset GetUtcNow() => Start.AddTicks(_ticks);

    public override long GetTimestamp() => TimeSpan.TicksPerHour + _ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        CreateTimer(owner: null, callback, state, dueTime, period);

    /// <summary>Creates a timer that fires only while its process runs.</summary>
    public ITimer CreateTimer(ProcessClock? owner, TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, owner, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(Math.Max(seconds, 0.001)), this);

    /// <summary>Blocks the program's main thread until the work has ended, and the pool is idle.</summary>
    public void Run(Func<Task> body)
    {
        _begin = body;
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        _ended.Task.GetAwaiter().GetResult();
    }

    public void Execute()
    {
        try
        {
            _body ??= _begin!();
            bool isIdle = ThreadPool.PendingWorkItemCount == 0;
            if (isIdle && _body.IsCompleted)
            {
                _ended.SetFromTask(_body);
                return;
            }

            if (++_turns > MostTurnsAtOneInstant)
            {
                throw new InvalidOperationException("Something loops without waiting for time.");
            }

            if (isIdle)
            {
                FireNext();
            }

            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        catch (Exception exception)
        {
            _ended.SetException(exception);
        }
    }

    private void FireNext()
    {
        while (_timers.TryDequeue(out (VirtualTimer Timer, long Order) next, out (long Due, long) at))
        {
            if (next.Timer.Order == next.Order)
            {
                _turns = at.Due > _ticks ? 0 : _turns;
                _ticks = at.Due;
                Events++;
                next.Timer.Fire();
                return;
            }
        }

        throw new InvalidOperationException("The run waits for something that never happens.");
    }

    private sealed class VirtualTimer(VirtualClock clock, ProcessClock? owner, TimerCallback callback, object? state) : ITimer
    {
        private const long Stopped = -1, Disposed = -2;

        private TimeSpan _period;

        /// <summary>Identifies the one entry of the queue that counts.</summary>
        public long Order { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (Order == Disposed)
            {
                return false;
            }

            _period = period;
            Order = dueTime == Timeout.InfiniteTimeSpan ? Stopped : ++clock._order;
            if (Order != Stopped)
            {
                long wait = Math.Max(dueTime.Ticks, 0) + (owner?.Lateness().Ticks ?? 0);
                clock._timers.Enqueue((this, Order), (clock._ticks + wait, Order));
            }

            return true;
        }

        public void Fire()
        {
            if (owner is { IsRunning: false })
            {
                long held = Order;
                owner.WhenRunning(() => _ = Order == held && Change(TimeSpan.Zero, _period));
                return;
            }

            Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            callback(state);
        }

        public void Dispose() => Order = Disposed;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
