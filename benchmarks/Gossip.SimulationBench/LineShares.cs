using System.Text.Json;
using Gossip.Messaging.Tests.Links.Lines;

namespace Gossip.SimulationBench;

/// <summary>Measures the table about the share of a line in docs/measurements/benchmarks.md. Prints a JSON object for each cell.</summary>
internal static class LineShares
{
    private static readonly Way[] Ways = [Way.Reliable, Way.Topic, Way.Request, Way.Map, Way.ConfirmedMap, Way.Broadcast];

    public static void Print(int[] roundTrips)
    {
        foreach (Way way in Ways)
        {
            // A broadcast must fit into a packet.
            int[] sizes = way == Way.Broadcast ? [100, 1000] : [1000, 20_000, 1_000_000];
            foreach (int bytes in sizes)
            {
                Array.ForEach(roundTrips, roundTrip => PrintCell(way, bytes, roundTrip));
            }
        }
    }

    private static void PrintCell(Way way, int bytes, int roundTrip) => Console.WriteLine(JsonSerializer.Serialize(new
    {
        way = $"{way}",
        bytes,
        round_trip_ms = roundTrip,
        mbit = LineShare.Megabits,
        percent = 100 * LineShare.Measure(way, bytes, roundTrip, rounds: 12),
    }));
}
