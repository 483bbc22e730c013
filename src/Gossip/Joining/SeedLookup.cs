using Gossip.Transports;

namespace Gossip.Joining;

/// <summary>Resolves seeds without joining them.</summary>
internal static class SeedLookup
{
    public static async Task<SeedAnswer> RunAsync(Joiner joiner, IEnumerable<string> seeds, CancellationToken cancellationToken)
    {
        List<NodeAddress> addresses = [];
        List<JoinFailure> failures = [];
        foreach (string seed in seeds)
        {
            try
            {
                addresses.AddRange(await joiner.ResolveAsync(seed, cancellationToken));
            }
            catch (TransportException exception)
            {
                failures.Add(new JoinFailure(seed, exception));
            }
        }

        ILookup<bool, NodeAddress> byOwn = addresses.Distinct().ToLookup(address => joiner.IsOwn(address));
        return new SeedAnswer([.. byOwn[true]], [.. byOwn[false]], failures);
    }
}
