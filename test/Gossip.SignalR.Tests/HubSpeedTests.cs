using System.Diagnostics;
using Microsoft.AspNetCore.SignalR;

namespace Gossip.SignalR.Tests;

/// <summary>Measures Gossip over sockets beside Redis. The two take turns, so other load on the machine affects both alike.</summary>
[Category("Long")]
[NonParallelizable]
[RequiresPeer("redis-server")]
internal sealed class HubSpeedTests
{
    private const int MessagesInTurn = 100;

    private readonly Side[] _sides = [new("Gossip", new SocketHubTests()), new("Redis", new RedisHubTests())];

    [TearDown]
    public async Task StopServersAsync()
    {
        foreach (Side side in _sides)
        {
            await side.Servers.StopServersAsync();
        }
    }

    [Test]
    public async Task Messages_reach_300_clients_on_3_servers()
    {
        foreach (Side side in _sides)
        {
            await side.StartAsync();
        }

        List<double>[] times = await TakeTurnsAsync(60, side => side.MeasureLatenciesAsync());
        List<double>[] rates = await TakeTurnsAsync(3, side => side.MeasureRateAsync());
        foreach ((int index, Side side) in _sides.Index())
        {
            await TestContext.Out.WriteLineAsync(
                $"{side.Name}: latency {Quantile(times[index], 0.5):0.00} ms (99%: {Quantile(times[index], 0.99):0.00} ms), " +
                $"{Quantile(rates[index], 0.5):N0} messages a second to 300 clients");
        }
    }

    private static double Quantile(List<double> values, double share) => values.Order().ElementAt((int)(values.Count * share));

    /// <summary>Collects the values of each side. As many turns come first, until the code is optimised.</summary>
    private async Task<List<double>[]> TakeTurnsAsync(int turns, Func<Side, Task<double[]>> measure)
    {
        List<double>[] values = [.. _sides.Select(_ => new List<double>())];
        for (int turn = -turns; turn < turns; turn++)
        {
            foreach ((int index, Side side) in _sides.Index())
            {
                double[] measured = await measure(side);
                values[index].AddRange(turn >= 0 ? measured : []);
            }
        }

        return values;
    }

    private sealed class Side(string name, HubTests servers)
    {
        private readonly List<TestClient> _clients = [];

        public string Name => name;

        public HubTests Servers => servers;

        public async Task StartAsync()
        {
            await servers.StartServersAsync();
            while (_clients.Count < 300)
            {
                _clients.AddRange(await servers.ConnectToEachAsync());
            }
        }

        /// <summary>How long messages take from the first server to each client of the second, in milliseconds.</summary>
        public async Task<double[]> MeasureLatenciesAsync()
        {
            double[] times = new double[MessagesInTurn];
            for (int number = 0; number < times.Length; number++)
            {
                TestClient client = _clients[1 + (3 * number)];
                long sent = Stopwatch.GetTimestamp();
                await servers.First.Hub.Clients.Client(client.Id).SendAsync("Say", "hello");
                await client.NextAsync();
                times[number] = Stopwatch.GetElapsedTime(sent).TotalMilliseconds;
            }

            return times;
        }

        /// <summary>How many messages a second reach all clients.</summary>
        public async Task<double[]> MeasureRateAsync()
        {
            long start = Stopwatch.GetTimestamp();
            for (int number = 1; number <= MessagesInTurn; number++)
            {
                await servers.First.Hub.Clients.All.SendAsync("Say", number < MessagesInTurn ? "hello" : "end");
            }

            List<string>[] received = await Task.WhenAll(_clients.Select(client => client.UntilAsync("end")));
            double rate = MessagesInTurn / Stopwatch.GetElapsedTime(start).TotalSeconds;
            Assert.That(received.Select(texts => texts.Count + 1), Is.All.EqualTo(MessagesInTurn));
            return [rate];
        }
    }
}
