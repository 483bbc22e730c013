using Gossip.Simulation.Scheduling;
using Gossip.Simulation.Timing;

namespace Gossip.Simulation;

/// <summary>
/// Runs asynchronous code on one thread and in virtual time: all ready work runs, then the clock jumps to the next timer.
/// The same seed always produces the same run, step by step.
/// </summary>
/// <remarks>
/// <para>
/// The code under test takes its time from <see cref="Time"/> and its randomness from <see cref="CreateRandom()"/>, and its awaits stay on the
/// current <see cref="TaskScheduler"/>. Everything then runs on the thread that calls <see cref="Advance"/>, <see cref="RunUntil"/>
/// or <see cref="RunUntilComplete{T}(Func{Task{T}})"/>. That thread has no <see cref="SynchronizationContext"/> during the call.
/// </para>
/// <para>Safe under this scheduler:</para>
/// <list type="bullet">
/// <item>await of tasks and value tasks, <c>Task.Yield</c>, <c>await using</c>, asynchronous iterators;</item>
/// <item><c>Task.Delay</c>, <c>Task.WaitAsync</c>, <c>PeriodicTimer</c> and <c>CancellationTokenSource</c> with <see cref="Time"/>;</item>
/// <item>channels: <c>ReadAsync</c>, <c>WaitToReadAsync</c>, <c>WriteAsync</c>, <c>WaitToWriteAsync</c>, awaited directly, and <c>Completion</c> awaited directly;</item>
/// <item><c>SemaphoreSlim.WaitAsync()</c> with neither token nor timeout;</item>
/// <item><c>TaskCompletionSource</c> of either kind, awaited directly;</item>
/// <item><c>Task.WhenAll</c>, <c>WhenAny</c>, <c>WaitAsync</c>, <c>Unwrap</c> over tasks of asynchronous methods.</item>
/// </list>
/// <para>
/// The following escape to the thread pool, and make the simulation fail with a <see cref="SimulationEscapedException"/> when they come back:
/// </para>
/// <list type="bullet">
/// <item><c>Task.Run</c>, <c>ConfigureAwait(false)</c>, <c>ConfigureAwait(ConfigureAwaitOptions)</c> without <c>ContinueOnCapturedContext</c>, <c>ContinueWith</c> on another scheduler;</item>
/// <item><c>ChannelReader.ReadAllAsync</c>; <c>AsTask()</c> on a channel's value tasks unless the channel allows synchronous continuations;</item>
/// <item>
/// <c>Task.WhenAll</c>, <c>WhenAny</c>, <c>WaitAsync</c>, <c>Unwrap</c> over a <c>TaskCompletionSource</c> with <c>RunContinuationsAsynchronously</c>
/// or over <c>ChannelReader.Completion</c>, which is one;
/// </item>
/// <item><c>SemaphoreSlim.WaitAsync</c> with a token that can be cancelled or with a timeout, when it has to wait;</item>
/// <item><c>CancellationTokenSource.CancelAsync</c> when there is something to call;</item>
/// <item>
/// <c>Stream.ReadExactlyAsync</c>, <c>ReadAtLeastAsync</c> and <c>CopyToAsync</c> over a stream whose reads are asynchronous methods;
/// pipes with the default schedulers; timers, sockets and files of the real world.
/// </item>
/// </list>
/// <para>
/// Work that never comes back is not detected: fire-and-forget work on the thread pool, or an escaped completion that comes after a timeout,
/// because the clock does not wait for other threads. An order that depends on hash codes of strings or objects is not detected either. Hash
/// codes differ between processes, so do not rely on the enumeration order of a <c>ConcurrentDictionary</c> or an
/// <c>ImmutableDictionary</c>.
/// </para>
/// </remarks>
public sealed class Simulator : IDisposable
{
    private static readonly TimeSpan s_defaultLimit = TimeSpan.FromDays(1);

    private readonly SimulationScheduler _scheduler = new();
    private readonly List<(string Source, Exception Exception)> _faults = [];
    private ulong _nextRandom;

    /// <summary>Creates a simulation whose clock starts at 2030-01-01T00:00:00Z.</summary>
    /// <param name="seed">The seed of all randomness.</param>
    public Simulator(int seed)
    {
        Seed = seed;
        Clock = new VirtualTimeProvider(_scheduler);
    }

    private enum Outcome
    {
        ConditionMet,
        LimitReached,
        NothingLeft,
    }

    /// <summary>The seed of all randomness.</summary>
    public int Seed { get; }

    /// <summary>The virtual clock. Its resolution is 100 ns, and the local time zone is UTC.</summary>
    public TimeProvider Time => Clock;

    /// <summary>The scheduler, which runs tasks on the thread that drives the simulation.</summary>
    public TaskScheduler Scheduler => _scheduler;

    /// <summary>The statistics so far.</summary>
    public SimulationStatistics Statistics => new(_scheduler.TasksRun, Clock.TimersFired, TimeSpan.FromTicks(Clock.Now));

    /// <summary>The clock, with its events.</summary>
    internal VirtualTimeProvider Clock { get; }

    /// <summary>The scheduler, with its control over the simulation's thread.</summary>
    internal SimulationScheduler Kernel => _scheduler;

    /// <summary>How long a stalled simulation waits, in real time, for escaped work to come back and be named as the cause.</summary>
    internal TimeSpan EscapePatience { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Creates the next source of randomness. Its sequence depends on the seed and on the number of sources created before.</summary>
    /// <returns>A source that can only be used on the simulation's thread.</returns>
    public Random CreateRandom() => new SeededRandom(SeededRandom.DeriveSeed(Seed, _nextRandom++));

    /// <summary>Creates a source of randomness with a name. Its sequence depends only on the seed and the name.</summary>
    /// <param name="name">The name, such as that of a node.</param>
    /// <returns>A source that can only be used on the simulation's thread.</returns>
    public Random CreateRandom(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return SeededRandom.For(Seed, name);
    }

    /// <summary>Starts an actor. It runs when the simulation is driven. If it fails, the driving call throws.</summary>
    /// <remarks>
    /// The actor belongs to no node, so no crash or pause reaches it. Compare <see cref="VirtualNode.Start"/>. Its exception fails the
    /// driving call even if the code that awaits the actor catches it, so return an expected error as a value.
    /// </remarks>
    /// <param name="actor">The work to run.</param>
    /// <returns>A task that ends with the actor.</returns>
    public Task Start(Func<Task> actor)
    {
        ArgumentNullException.ThrowIfNull(actor);
        return Start(async () =>
        {
            await actor();
            return true;
        });
    }

    /// <inheritdoc cref="Start(Func{Task})"/>
    public Task<T> Start<T>(Func<Task<T>> actor)
    {
        ArgumentNullException.ThrowIfNull(actor);
        return Schedule(() => RecordFaultAsync(actor));
    }

    /// <summary>Advances the clock by a time span, and runs everything that is due by then.</summary>
    /// <param name="span">The time span, zero or more. Zero runs only the work that is ready or due now.</param>
    /// <exception cref="SimulationFaultedException">An actor failed.</exception>
    /// <exception cref="SimulationEscapedException">Work escaped to another thread.</exception>
    public void Advance(TimeSpan span)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(span, TimeSpan.Zero);
        long limit = Clock.After(span);
        Drive(condition: null, limit);
        Clock.MoveTo(limit);
    }

    /// <summary>Runs the simulation until a condition is true. The condition is checked after each timer, when no work is ready.</summary>
    /// <param name="condition">The condition. Must not change the simulation.</param>
    /// <param name="limit">The longest virtual time to wait, zero or more.</param>
    /// <returns>Whether the condition became true before the limit. If not, the clock is at the limit.</returns>
    /// <exception cref="SimulationFaultedException">An actor failed.</exception>
    /// <exception cref="SimulationEscapedException">Work escaped to another thread.</exception>
    public bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero);
        long end = Clock.After(limit);
        if (Drive(condition, end) == Outcome.ConditionMet)
        {
            return true;
        }

        Clock.MoveTo(end);
        return false;
    }

    /// <inheritdoc cref="RunUntilComplete{T}(Func{Task{T}}, TimeSpan)"/>
    /// <remarks>The limit is one day of virtual time.</remarks>
    public void RunUntilComplete(Func<Task> body) => RunUntilComplete(body, s_defaultLimit);

    /// <inheritdoc cref="RunUntilComplete{T}(Func{Task{T}}, TimeSpan)"/>
    public void RunUntilComplete(Func<Task> body, TimeSpan virtualTimeLimit)
    {
        ArgumentNullException.ThrowIfNull(body);
        RunUntilComplete(
            async () =>
            {
                await body();
                return true;
            },
            virtualTimeLimit);
    }

    /// <inheritdoc cref="RunUntilComplete{T}(Func{Task{T}}, TimeSpan)"/>
    /// <remarks>The limit is one day of virtual time.</remarks>
    public T RunUntilComplete<T>(Func<Task<T>> body) => RunUntilComplete(body, s_defaultLimit);

    /// <summary>Runs the simulation until some work is complete.</summary>
    /// <param name="body">The work to run.</param>
    /// <param name="virtualTimeLimit">The longest virtual time it may take; <see cref="Timeout.InfiniteTimeSpan"/> sets no limit.</param>
    /// <returns>The result of the work. If the work failed, its exception is thrown unchanged.</returns>
    /// <exception cref="SimulationStalledException">The work is not complete, but nothing is ready to run and no timer is set.</exception>
    /// <exception cref="TimeoutException">The work was not complete at the limit.</exception>
    /// <exception cref="SimulationFaultedException">An actor failed.</exception>
    /// <exception cref="SimulationEscapedException">Work escaped to another thread.</exception>
    public T RunUntilComplete<T>(Func<Task<T>> body, TimeSpan virtualTimeLimit)
    {
        ArgumentNullException.ThrowIfNull(body);
        long limit = virtualTimeLimit == Timeout.InfiniteTimeSpan ? long.MaxValue : Clock.After(virtualTimeLimit);
        Task<T> task = Schedule(body);
        return Drive(() => task.IsCompleted, limit) switch
        {
            Outcome.ConditionMet => task.GetAwaiter().GetResult(),
            Outcome.LimitReached => throw TimedOut(virtualTimeLimit, limit),
            _ => throw Stalled(),
        };
    }

    /// <summary>Waits for a virtual time of any length. For code that runs in the simulation.</summary>
    internal Task WaitAsync(TimeSpan span) => ExactDelay.WaitAsync(Clock, span.Ticks, CancellationToken.None);

    /// <summary>Starts work whose failure only faults the returned task, and no step.</summary>
    internal Task StartForCaller(Func<Task> work) => Schedule(async () =>
    {
        await work();
        return true;
    });

    /// <summary>Makes the running step throw.</summary>
    /// <param name="source">What has failed, as the subject of a sentence.</param>
    /// <param name="exception">The cause.</param>
    internal void ReportFault(string source, Exception exception) => _faults.Add((source, exception));

    /// <summary>Ends the simulation. Remaining work never runs.</summary>
    public void Dispose()
    {
        _scheduler.Retire();
        Clock.Clear();
    }

    private TimeoutException TimedOut(TimeSpan span, long limit)
    {
        Clock.MoveTo(limit);
        return new TimeoutException($"The simulation with seed {Seed} was not complete after {span} of virtual time.");
    }

    private SimulationStalledException Stalled()
    {
        _scheduler.AwaitEscapes(EscapePatience);
        return new SimulationStalledException(
            $"The simulation with seed {Seed} stalled at {Clock.GetUtcNow():O}: its body is not complete, nothing is ready to run and no timer is set. "
            + "It waits for something that will never happen, or for work that escaped to another thread and has not come back.");
    }

    private Outcome Drive(Func<bool>? condition, long limit)
    {
        var outcome = Outcome.NothingLeft;
        _scheduler.Drive(() => outcome = Loop(condition, limit));
        return outcome;
    }

    private Outcome Loop(Func<bool>? condition, long limit)
    {
        while (true)
        {
            _scheduler.RunReady();
            ThrowIfFaulted();
            if (condition is not null && condition())
            {
                return Outcome.ConditionMet;
            }

            if (!TryFireNext(limit))
            {
                return Clock.PendingEvents > 0 ? Outcome.LimitReached : Outcome.NothingLeft;
            }
        }
    }

    private bool TryFireNext(long limit)
    {
        try
        {
            return Clock.TryFireNext(limit);
        }
        catch (Exception exception) when (exception is not SimulationException)
        {
            throw new SimulationFaultedException($"A timer callback of the simulation with seed {Seed} threw: {exception.Message}", exception);
        }
    }

    private Task<T> Schedule<T>(Func<Task<T>> work)
    {
        _scheduler.Adopt();
        return Task.Factory.StartNew(() => AwaitAsync(work), CancellationToken.None, TaskCreationOptions.DenyChildAttach, _scheduler).Unwrap();
    }

    // Unwrap is only safe with the task of an asynchronous method, but the work can return any task.
    private static async Task<T> AwaitAsync<T>(Func<Task<T>> work) => await work();

    private async Task<T> RecordFaultAsync<T>(Func<Task<T>> actor)
    {
        try
        {
            return await actor();
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            ReportFault("An actor", exception);
            throw;
        }
    }

    private void ThrowIfFaulted()
    {
        if (_faults.Count == 0)
        {
            return;
        }

        string source = _faults[0].Source;
        Exception fault = _faults.Count == 1 ? _faults[0].Exception : new AggregateException(_faults.Select(one => one.Exception));
        _faults.Clear();
        throw new SimulationFaultedException($"{source} of the simulation with seed {Seed} failed: {fault.Message}", fault);
    }
}
