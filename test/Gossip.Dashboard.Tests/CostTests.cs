using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Messaging;

namespace Gossip.Dashboard.Tests;

/// <summary>What an open page costs the node.</summary>
[Category("Long")]
[NonParallelizable]
internal sealed class CostTests
{
    private static readonly TimeSpan Span = TimeSpan.FromSeconds(20);

    /// <summary>
    /// The members are made up, but asking one of them asks a real one, in this process: so both ends of it are measured, and the reader of the page.
    /// </summary>
    [Test]
    public async Task A_page_with_500_members_takes_less_than_1_percent_of_a_core()
    {
        await using Cluster first = await StartAsync("first"), second = await StartAsync("second");
        await second.JoinAsync([$"{first.LocalMember.EndPoint}"]);
        await using Messenger asker = Messenger.Start(first), asked = Messenger.Start(second);
        Assert.That(await asker.AskForReportAsync(second.LocalMember, CancellationToken.None), Is.Not.Null);
        var node = new MadeUpNode(500) { Asking = cancelled => asker.AskForReportAsync(second.LocalMember, cancelled) };
        await using Site site = await Site.StartAsync(node, isReal: true);
        await MeasureAsync(TimeSpan.FromSeconds(2));
        double without = await MeasureAsync(Span);

        var address = new Uri(site.Address);
        using var page = new TcpClient();
        await page.ConnectAsync(address.Host, address.Port);
        await page.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"GET /cluster HTTP/1.1\r\nHost: {address.Authority}\r\nAccept: text/event-stream\r\n\r\n"));
        Task<long> reading = ReadAsync(page.GetStream());
        await MeasureAsync(TimeSpan.FromSeconds(2));
        double with = await MeasureAsync(Span);
        await site.App.StopAsync();

        TestContext.Out.WriteLine($"{without:0.00} % of a core without the page, {with:0.00} % with it; {await reading / Span.TotalSeconds / 1024:0} KiB a second");
        Assert.That(node.Questions, Is.GreaterThan(400));
        Assert.That(with - without, Is.LessThan(1));
    }

    private static Task<Cluster> StartAsync(string name) =>
        Cluster.StartAsync(GossipOptions.Lan() with { NodeName = name, BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] });

    /// <returns>The processor time that this process takes, in percent of a core.</returns>
    private static async Task<double> MeasureAsync(TimeSpan span)
    {
        TimeSpan before = Environment.CpuUsage.TotalTime;
        await Task.Delay(span);
        return (Environment.CpuUsage.TotalTime - before) / span * 100;
    }

    private static async Task<long> ReadAsync(NetworkStream stream)
    {
        byte[] buffer = new byte[1 << 16];
        long total = 0;
        while (await stream.ReadAsync(buffer) is > 0 and int read)
        {
            total += read;
        }

        return total;
    }
}
