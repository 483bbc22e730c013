using System.Diagnostics;
using System.Text.Json;

namespace Gossip.MessagingBench;

/// <summary>What to publish.</summary>
/// <param name="Length">The length of the messages.</param>
/// <param name="Count">Their number.</param>
/// <param name="Rate">The messages a second; <see langword="null"/> for as many as possible, without measuring their latency.</param>
internal sealed record Phase(int Length, int Count, int? Rate);

/// <summary>What a subscriber got in a phase.</summary>
/// <param name="Count">The number of messages.</param>
/// <param name="At">When the last one came.</param>
/// <param name="Median">The median latency, in microseconds.</param>
/// <param name="Percentile99">The 99th percentile of the latency, in microseconds.</param>
internal sealed record Arrived(int Count, long At, double Median, double Percentile99);

/// <summary>The processes of the publisher and the subscribers. They talk with the one that compares over standard input and output, one JSON value a line.</summary>
internal static class Worker
{
    /// <summary>Prints the address. Then publishes each phase that it reads, and prints when it began.</summary>
    public static async Task PublishAsync(IBus bus)
    {
        Console.WriteLine(bus.Address);
        using var input = new StreamReader(Console.OpenStandardInput());
        while (await input.ReadLineAsync() is { } line)
        {
            Console.WriteLine(await PublishAsync(bus, JsonSerializer.Deserialize<Phase>(line)!));
        }
    }

    /// <summary>Subscribes, prints a line, and then what has arrived in each phase.</summary>
    public static async Task SubscribeAsync(IBus bus)
    {
        int count = 0;
        List<double> latencies = new(1 << 16);
        await bus.SubscribeAsync(bytes =>
        {
            var message = Message.Read(bytes);
            count++;
            if (message.Sent != 0)
            {
                latencies.Add(Stopwatch.GetElapsedTime(message.Sent).TotalMicroseconds);
            }

            if (message.IsLast)
            {
                long now = Stopwatch.GetTimestamp();
                latencies.Sort();
                Console.WriteLine(JsonSerializer.Serialize(
                    new Arrived(count, now, latencies.ElementAtOrDefault(latencies.Count / 2), latencies.ElementAtOrDefault(latencies.Count * 99 / 100))));
                latencies.Clear();
                count = 0;
            }
        });
        Console.WriteLine(bus.Address);
        using var input = new StreamReader(Console.OpenStandardInput());
        await input.ReadLineAsync();
    }

    private static async Task<long> PublishAsync(IBus bus, Phase phase)
    {
        long began = Stopwatch.GetTimestamp();
        for (int number = 0; number < phase.Count; number++)
        {
            while (phase.Rate is { } rate && number > Stopwatch.GetElapsedTime(began).TotalSeconds * rate)
            {
                await Task.Delay(1);
            }

            await bus.PublishAsync(new Message(phase.Rate is null ? 0 : Stopwatch.GetTimestamp(), number == phase.Count - 1).ToBytes(phase.Length));
        }

        return began;
    }
}
