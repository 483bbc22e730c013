using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Gossip.ClusterBench.Broadcasts;

namespace Gossip.ClusterBench.Messages;

/// <summary>Lets one member send reliable messages to another. A message is in flight until the receiver's application has it.</summary>
internal sealed class ReliableCommand(Cluster sender, Cluster receiver, int window, int bytes, bool isJson)
{
    private const int WarmUpTurns = 2;

    /// <summary>One for each loop that sends. The first four bytes of a message are the number of its loop.</summary>
    private readonly Channel<bool>[] _arrivals = [.. Enumerable.Range(0, window).Select(_ => Channel.CreateUnbounded<bool>())];

    private readonly byte[][] _messages = [.. Enumerable.Range(0, window).Select(loop => MessageOf(loop, bytes, isJson))];

    public static Command Create()
    {
        var window = new Option<int>("--window") { Description = "How many messages are in flight.", DefaultValueFactory = _ => 1 };
        var turn = new Option<int>("--turn") { Description = "The milliseconds of each turn.", DefaultValueFactory = _ => 2000 };
        var bytes = new Option<int>("--bytes") { Description = "The length of each message.", DefaultValueFactory = _ => 100 };
        var json = new Option<bool>("--json") { Description = "Sends orders as JSON, in place of random bytes." };
        var command = new Command("reliable", "Prints the rate of reliable messages between two members.") { window, bytes, json, turn };
        command.SetAction((result, _) => MeasureAsync(
            result.GetValue(window), result.GetValue(bytes), result.GetValue(json), TimeSpan.FromMilliseconds(result.GetValue(turn))));
        return command;
    }

    private static async Task MeasureAsync(int window, int bytes, bool isJson, TimeSpan duration)
    {
        Cluster[] nodes = await BroadcastsCommand.StartAsync(2);
        var bench = new ReliableCommand(nodes[0], nodes[1], window, bytes, isJson);
        Task reading = bench.ReadAsync();
        for (int turn = -WarmUpTurns; turn < Figures.Turns; turn++)
        {
            TimeSpan before = ProcessUsage.OfThis().Cpu;
            var clock = Stopwatch.StartNew();
            int[] sent = await Task.WhenAll(Enumerable.Range(0, window).Select(loop => bench.SendAsync(loop, clock, duration)));
            double rate = sent.Sum() / clock.Elapsed.TotalSeconds;
            double cost = (ProcessUsage.OfThis().Cpu - before).TotalMicroseconds / sent.Sum();
            if (turn >= 0)
            {
                Console.WriteLine(FormattableString.Invariant(
                    $$"""{"window":{{window}},"bytes":{{bytes}},"per_s":{{rate:F0}},"cpu_us":{{cost:F2}}}"""));
            }
        }

        await Task.WhenAll(nodes.Select(node => node.ShutdownAsync()));
        await reading;
    }

    private static byte[] MessageOf(int loop, int bytes, bool isJson)
    {
        byte[] message = isJson ? Orders(bytes) : Noise(bytes, seed: loop);
        BitConverter.TryWriteBytes(message, loop);
        return message;
    }

    private static byte[] Noise(int bytes, int seed)
    {
        byte[] noise = new byte[bytes];
        new Random(seed).NextBytes(noise);
        return noise;
    }

    /// <summary>The same bytes as in peers/memberlist-bench.</summary>
    private static byte[] Orders(int bytes)
    {
        string[] states = ["open", "paid", "shipped"];
        var text = new StringBuilder();
        uint random = 1;
        for (int id = 0; text.Length < bytes; id++)
        {
            random = (random * 1664525) + 1013904223;
            text.Append(CultureInfo.InvariantCulture, $"{{\"id\":{id},\"customer\":\"{random:x8}\",");
            text.Append(CultureInfo.InvariantCulture, $"\"state\":\"{states[random % 3]}\",\"cents\":{random >> 16}}},");
        }

        return Encoding.UTF8.GetBytes(text.ToString(0, bytes));
    }

    private async Task<int> SendAsync(int loop, Stopwatch clock, TimeSpan duration)
    {
        NodeAddress address = receiver.LocalMember;
        byte[] message = _messages[loop];
        int sent = 0;
        do
        {
            await sender.SendAsync(address, message, Delivery.Reliable);
            await _arrivals[loop].Reader.ReadAsync();
            sent++;
        }
        while (clock.Elapsed < duration);

        return sent;
    }

    private async Task ReadAsync()
    {
        await foreach (UserMessage message in receiver.ReceiveAsync())
        {
            _arrivals[BitConverter.ToInt32(message.Payload.Span)].Writer.TryWrite(true);
        }
    }
}
