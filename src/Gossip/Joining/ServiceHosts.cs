namespace Gossip.Joining;

/// <summary>
/// Chooses the SRV records whose hosts are resolved. Of many, they are drawn again for each lookup, so that a node joins even if the best
/// ones are all down. It has no I/O and no clock.
/// </summary>
internal static class ServiceHosts
{
    /// <summary>The maximum number of hosts of a service that are resolved. A join needs only a few.</summary>
    public const int Maximum = 32;

    /// <summary>The places among them for hosts that are not the best. Those of later priorities get them first.</summary>
    private const int SparePlaces = 8;

    /// <summary>A host with weight 0 should have a very small chance compared with the others (RFC 2782).</summary>
    private const double SmallestWeight = 0.01;

    /// <summary>Returns the chosen records, by priority.</summary>
    public static IEnumerable<ServiceRecord> Choose(ServiceRecord[] records, Random random)
    {
        if (records.Length <= Maximum)
        {
            return records.OrderBy(record => record.Priority);
        }

        ServiceRecord[] ranked = [.. records.OrderBy(record => record.Priority).ThenBy(record => DrawPlace(WeightOf(record), random))];
        ServiceRecord[] best = ranked[..(Maximum - SparePlaces)];
        ServiceRecord[] rest = ranked[best.Length..];
        random.Shuffle(rest);
        IEnumerable<ServiceRecord> spare = rest.OrderBy(record => record.Priority == best[^1].Priority).Take(SparePlaces);
        return best.Concat(spare.OrderBy(record => record.Priority));
    }

    public static double WeightOf(ServiceRecord record) => Math.Max(record.Weight, SmallestWeight);

    /// <summary>
    /// Draws a random place in a queue, so that not all nodes ask the same member first. Taking the smallest of exponentially distributed
    /// numbers chooses in proportion to the weights.
    /// </summary>
    public static double DrawPlace(double weight, Random random) => -Math.Log(1 - random.NextDouble()) / weight;
}
