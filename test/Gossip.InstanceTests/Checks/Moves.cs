using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>
/// Concludes from the deployments when the entries may be in memory although there is a store. The store then protects no write, so the
/// exceptions apply that hold without one.
/// </summary>
internal sealed class Moves(Site site, Observer observer)
{
    /// <summary>In seconds. When healthy instances all have the store, the entries are back in it by then.</summary>
    private const double TimeToReturn = 6;

    private readonly Periods _inMemory = new(site.Clock);

    /// <summary>When there last was a reason for the entries to be in memory, or a fault that could keep them there.</summary>
    private double _lastHeld;

    /// <summary>Whether an instance without the store waits for the entries, or has ended so that they are due to return.</summary>
    public bool IsUnderWay => site.HasStore && site.Running.Any(instance => instance.HasStore) && (IsAwaited || IsReturning);

    private double Now => site.Clock.Now;

    private IEnumerable<Instance> Bare => site.Instances.Where(instance => !instance.HasStore);

    private bool IsAwaited => Bare.Any(bare => !bare.HasEnded && observer.Of(bare).FirstServed is null);

    private bool IsReturning => Bare.Any() && Bare.All(bare => bare.HasEnded) && Now - Bare.Max(bare => bare.Ended) < 1 && site.OwnsStore;

    public void Observe()
    {
        if (!site.HasStore)
        {
            return;
        }

        bool isNeeded = Bare.Any(bare => !bare.HasEnded);
        bool cannotReturn = !site.OwnsStore || site.Store.Outages.IsOn || !site.Running.Any() || !observer.AreAllOne;
        if (isNeeded || (_inMemory.IsOn && cannotReturn))
        {
            _lastHeld = Now;
        }

        _inMemory.Set(isNeeded || (_inMemory.IsOn && Now - _lastHeld < TimeToReturn));
    }

    /// <summary>Returns whether memory may have been the only place of a write, at any time since it began.</summary>
    public bool MayHaveMoved(Write write) => _inMemory.Overlaps(write.Began, Now);
}
