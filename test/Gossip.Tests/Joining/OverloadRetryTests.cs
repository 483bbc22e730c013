using System.Net.Sockets;
using Gossip.Joining;
using Gossip.Transports;
using Gossip.Wire;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Joining;

/// <summary>Whether a seed that did not answer is tried again.</summary>
public sealed class OverloadRetryTests
{
    private readonly FakeTimeProvider _time = new();

    [Test]
    public async Task A_seed_that_breaks_off_is_tried_three_more_times() =>
        Assert.That(await AttemptsAsync(() => new WireException("broken off") { Fault = WireFault.Overload }), Is.EqualTo(4));

    [Test]
    public async Task A_seed_that_resets_the_connection_early_is_tried_three_more_times() =>
        Assert.That(await AttemptsAsync(() => Failed(SocketError.ConnectionReset)), Is.EqualTo(4));

    [Test]
    public async Task A_seed_that_resets_the_handshake_is_tried_three_more_times() =>
        Assert.That(await AttemptsAsync(() => new TransportException("Cannot connect.", new IOException("broken", Failed(SocketError.ConnectionReset)))), Is.EqualTo(4));

    [TestCase(SocketError.ConnectionRefused)]
    [TestCase(SocketError.HostUnreachable)]
    public async Task An_unreachable_seed_is_tried_once(SocketError error) =>
        Assert.That(await AttemptsAsync(() => Failed(error)), Is.EqualTo(1));

    private static TransportException Failed(SocketError error) => new("Cannot connect.", new SocketException((int)error));

    /// <summary>How often a seed is tried whose every attempt fails.</summary>
    private async Task<int> AttemptsAsync(Func<Exception> failure)
    {
        int attempts = 0;

        // The clock runs on while the attempts wait for a thread, so it must not limit them.
        var retry = new OverloadRetry(GossipOptions.Lan() with { TimeProvider = _time, StreamTimeout = TimeSpan.MaxValue }, new Random(1));
        Task trying = retry.RunAsync(
            () =>
            {
                attempts++;
                return Task.FromException(failure());
            },
            CancellationToken.None);

        while (!trying.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }

        await trying.ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        return attempts;
    }
}
