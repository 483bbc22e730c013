using Gossip.SignalR.Servers;
using Gossip.Simulation;

namespace Gossip.SignalR.Tests;

/// <summary>The timer of the requests runs only while one waits.</summary>
internal sealed class HubRequestsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(3);

    [Test]
    public void No_timer_fires_between_requests_and_each_request_still_times_out()
    {
        using var simulator = new Simulator(seed: 1);
        var requests = new HubRequests(isConnected: _ => true, simulator.Time);
        for (int turn = 0; turn < 3; turn++)
        {
            long fired = simulator.Statistics.TimersFired;
            simulator.Advance(TimeSpan.FromMinutes(1));
            Assert.That(simulator.Statistics.TimersFired, Is.EqualTo(fired));

            Task request = simulator.RunUntilComplete(() => Task.WhenAny(
                [requests.SendAsync("client", typeof(int), Limit, _ => Task.CompletedTask, CancellationToken.None)]));
            Assert.That(request.Exception?.InnerException, Is.TypeOf<TimeoutException>());
            simulator.Advance(Limit);
        }

        simulator.RunUntilComplete(async () => await requests.DisposeAsync());
    }
}
