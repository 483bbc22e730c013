namespace Gossip.Messaging.Tests.Links.HalfBroken;

/// <summary>
/// The kind of lasting fault with which one member only half works: lost or delayed packets, or repeated pauses, partitions or
/// crashes.
/// </summary>
public enum BadFault
{
    Loss,
    InwardLoss,
    OutwardLoss,
    Delay,
    Pauses,
    Cuts,
    Crashes,
    ContainerCrashes,
}

/// <summary>A cluster in which one member has a fault for minutes. Times are seconds.</summary>
/// <param name="Seed">The seed of the simulation.</param>
/// <param name="Fault">The fault.</param>
internal sealed record BadPlan(int Seed, BadFault Fault)
{
    public int Members { get; init; } = 3;

    /// <summary>The bad member. Member 0 is the oldest.</summary>
    public int Bad { get; init; }

    /// <summary>The share of packets that are lost. For a delay, the longest one as a share of two seconds.</summary>
    public int Percent { get; init; } = 50;

    /// <summary>How long each pause, cut or crash lasts.</summary>
    public double Down { get; init; } = 1;

    /// <summary>How long the member works between two pauses, partitions or crashes, in seconds.</summary>
    public double Up { get; init; } = 3;

    public double Length { get; init; } = 120;

    public bool HasRegistry { get; init; }

    public static BadPlan Draw(int seed)
    {
        var random = new Random(seed);
        int members = random.GetItems([3, 3, 4, 5], 1)[0];
        var plan = new BadPlan(seed, random.GetItems([BadFault.Loss, BadFault.Loss, .. Enum.GetValues<BadFault>()], 1)[0])
        {
            Members = members,
            Bad = random.Next(2) == 0 ? 0 : random.Next(members),
            Percent = 10 * random.Next(1, 10),
            Down = Math.Round(0.1 * Math.Pow(100, random.NextDouble()), 2),
            Up = Math.Round(Math.Pow(20, random.NextDouble()), 2),
            Length = random.Next(90, 240),
            HasRegistry = random.Next(2) == 0,
        };

        // If hardly one ping in a hundred returns, that is a long partition, in which only a registry prevents old answers.
        return plan is { Fault: BadFault.Loss, Percent: 90 } ? plan with { HasRegistry = true } : plan;
    }
}
