using System.Net;
using Gossip.Joining;
using Gossip.Transports;

namespace Gossip.InstanceTests.World;

/// <summary>A name that lists all instances, ready or not, behind a cache that keeps answers and denials for some seconds.</summary>
internal sealed class CachedName(Site site, double seconds)
{
    private const string Name = "nodes";

    /// <summary>In seconds. A quick instance asks before it is listed, and the first one then gets a denial.</summary>
    private readonly double _timeToList = site.Random.Next(2) * 0.5;

    private IPEndPoint[] _answer = [];
    private double _expires;

    /// <summary>Gives an instance the settings of the manifest for Kubernetes.</summary>
    public void Configure(GossipOptions options)
    {
        ResolveSeed resolveAddress = options.ResolveSeed;
        options.SeedProvider = null;
        options.Seeds = [Name];
        options.SeedsListAll = site.Bug != "undeclared";
        options.ResolveSeed = (seed, cancellationToken) => seed.Host == Name ? ResolveAsync() : resolveAddress(seed, cancellationToken);
    }

    private Task<ResolvedSeed> ResolveAsync()
    {
        double now = site.Clock.Now;
        if (now >= _expires)
        {
            _answer = [.. site.Running.Where(one => now - one.Started >= _timeToList).Select(one => one.Machine.EndPoint)];
            _expires = now + seconds;
            site.Trace(null, $"the name lists {_answer.Length}");
        }

        return _answer is []
            ? Task.FromException<ResolvedSeed>(new TransportException($"The name '{Name}' does not exist."))
            : Task.FromResult(new ResolvedSeed([.. _answer.Select(address => new SeedTarget(new NodeAddress("", address)))], []));
    }
}
