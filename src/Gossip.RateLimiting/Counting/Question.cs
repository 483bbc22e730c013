namespace Gossip.RateLimiting.Counting;

/// <summary>Asks for permits. It carries its rule, so the instance that counts needs to know no limiter.</summary>
/// <param name="Key">What is counted.</param>
/// <param name="Rule">The rule.</param>
/// <param name="Permits">How many permits to take. With 0, it asks whether there is one, and takes none.</param>
internal readonly record struct Question(Key Key, Rule Rule, int Permits);

/// <summary>The answer to a <see cref="Question"/>.</summary>
/// <param name="RetryAfter">How long it takes until there are enough permits; zero if they were granted.</param>
internal readonly record struct Decision(TimeSpan RetryAfter)
{
    public static Decision Granted => default;

    public bool IsGranted => RetryAfter == TimeSpan.Zero;
}
