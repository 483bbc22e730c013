namespace Gossip.Simulation.Network;

/// <content>Machines that are connected by a line.</content>
public sealed partial class InMemoryNetwork
{
    /// <summary>The line of every machine, or <see langword="null"/> if streams have a fixed window.</summary>
    internal Line? Line { get; private set; }

    /// <summary>Gives every machine a <see cref="Network.Line"/>, and sets the latency to half of its round trip.</summary>
    /// <param name="megabits">The bandwidth in each direction, in Mbit/s.</param>
    /// <param name="roundTrip">The round trip between any two machines.</param>
    /// <exception cref="InvalidOperationException">A connection has been opened already.</exception>
    internal Line UseLine(int megabits, TimeSpan roundTrip)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(megabits);
        ArgumentOutOfRangeException.ThrowIfLessThan(roundTrip, TimeSpan.Zero);
        if (Statistics.Connections > 0)
        {
            throw new InvalidOperationException("Existing connections would not use the line. Call UseLine before the nodes join.");
        }

        Conditions = Conditions with { Latency = LatencyDistribution.Constant(roundTrip / 2) };
        Line = new Line(Clock, megabits * 125_000L, roundTrip);
        return Line;
    }
}
