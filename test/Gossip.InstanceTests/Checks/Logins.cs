using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>
/// Chooses the writes of keys that are set once and removed once, so that no later write hides an undone logout. Each instance logs one
/// visitor out after each start, stop and interruption.
/// </summary>
internal sealed class Logins(Site site, List<Key> keys)
{
    private const int Stock = 4;
    private const int MostKeys = 60;

    private readonly List<Key> _open = [];
    private readonly HashSet<(Instance Instance, int Era)> _done = [];
    private int _nextNumber = keys.Count;

    private int Era => site.Interruptions.Count + site.Instances.Sum(instance => (instance.Signalled ?? instance.Ended) is null ? 1 : 2);

    /// <summary>Begins the next write of an instance, if one is due.</summary>
    public Write? Begin(Instance instance)
    {
        if (_open.Find(key => key.Latest is not null) is { } oldest && _done.Add((instance, Era)))
        {
            _open.Remove(oldest);
            return oldest.Begin(instance, isRemoval: true, site.Clock.Now);
        }

        if (_open.Count(key => key.Latest is not null) >= Stock || keys.Count >= MostKeys)
        {
            return null;
        }

        var login = new Key($"visitor{_nextNumber++}");
        keys.Add(login);
        _open.Add(login);
        return login.Begin(instance, isRemoval: false, site.Clock.Now);
    }

    /// <summary>A write has ended. Any answer is right for a login that has failed, so its key makes room for another.</summary>
    public void End(Write write)
    {
        if (write.Key.Latest is null)
        {
            keys.Remove(write.Key);
            _open.Remove(write.Key);
        }
    }
}
