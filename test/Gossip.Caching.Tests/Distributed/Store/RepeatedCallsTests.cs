using System.Threading.Channels;
using Gossip.Caching.Distributed.Store;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>When a call to the store is abandoned, and what becomes of its result.</summary>
internal sealed class RepeatedCallsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly Channel<Attempt> _attempts = Channel.CreateUnbounded<Attempt>();

    [Test]
    public async Task Each_attempt_waits_twice_as_long_and_late_results_are_discarded()
    {
        Task<string?> reading = new RepeatedCalls(_time).RunAsync(CallAsync, CancellationToken.None);

        foreach (int seconds in (int[])[10, 20, 40, 80, 160, 300, 300])
        {
            Attempt attempt = await NextAttemptAsync();
            _time.Advance(TimeSpan.FromSeconds(seconds - 1));
            Assert.That(attempt.Token.IsCancellationRequested, Is.False);
            _time.Advance(TimeSpan.FromSeconds(1));
            Assert.That(attempt.Token.IsCancellationRequested);
            attempt.Answer.SetResult("late");
        }

        (await NextAttemptAsync()).Answer.SetResult("current");
        Assert.That(await reading.WaitAsync(Patience.Limit), Is.EqualTo("current"));
    }

    [Test]
    public async Task After_a_slow_call_the_next_one_gets_twice_its_time()
    {
        var calls = new RepeatedCalls(_time);

        foreach (int seconds in (int[])[9, 17, 33])
        {
            Task<string?> reading = calls.RunAsync(CallAsync, CancellationToken.None);
            Attempt attempt = await NextAttemptAsync();
            _time.Advance(TimeSpan.FromSeconds(seconds));
            attempt.Answer.SetResult("slow");
            Assert.That(await reading.WaitAsync(Patience.Limit), Is.EqualTo("slow"));
        }
    }

    /// <summary>A decorator may turn each exception into a miss, which would pass for an emptied store.</summary>
    [Test]
    public async Task A_miss_that_answers_the_cancellation_is_discarded()
    {
        Task<string?> reading = new RepeatedCalls(_time).RunAsync(CallAsync, CancellationToken.None);
        Attempt first = await NextAttemptAsync();
        using CancellationTokenRegistration swallowing = first.Token.Register(() => first.Answer.SetResult(null));

        _time.Advance(TimeSpan.FromSeconds(10));
        (await NextAttemptAsync()).Answer.SetResult("epoch");

        Assert.That(await reading.WaitAsync(Patience.Limit), Is.EqualTo("epoch"));
    }

    [Test]
    public async Task A_failure_is_thrown_and_not_repeated()
    {
        Task<string?> reading = new RepeatedCalls(_time).RunAsync(CallAsync, CancellationToken.None);

        (await NextAttemptAsync()).Answer.SetException(new TimeoutException("The client has given up."));

        await Assert.ThatAsync(() => reading.WaitAsync(Patience.Limit), Throws.Exception.Message.Contains("client has given up"));
    }

    [Test]
    public async Task After_the_stop_no_attempt_has_a_deadline()
    {
        var calls = new RepeatedCalls(_time);
        calls.Stop();
        Task<string?> reading = calls.RunAsync(CallAsync, CancellationToken.None);
        Attempt attempt = await NextAttemptAsync();

        _time.Advance(TimeSpan.FromHours(1));
        attempt.Answer.SetResult("slow");

        Assert.That(await reading.WaitAsync(Patience.Limit), Is.EqualTo("slow"));
    }

    private Task<string?> CallAsync(CancellationToken token)
    {
        var attempt = new Attempt(new TaskCompletionSource<string?>(), token);
        _attempts.Writer.TryWrite(attempt);
        return attempt.Answer.Task;
    }

    private Task<Attempt> NextAttemptAsync() => _attempts.Reader.ReadAsync().AsTask().WaitAsync(Patience.Limit);

    private sealed record Attempt(TaskCompletionSource<string?> Answer, CancellationToken Token);
}
