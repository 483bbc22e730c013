using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Members;

/// <summary>
/// The members in which this node's view may differ from another's although no news is lost: those whose news it has just pushed, and those
/// whose news it has refused. A comparison leaves them out (protocol section 10). Any thread may use it.
/// </summary>
internal sealed class NewsUnderWay(GossipOptions options)
{
    /// <summary>The time between the pushes of a busy node. With four neighbours, that is 90 packets a second.</summary>
    public static readonly TimeSpan PushInterval = TimeSpan.FromMilliseconds(45);

    /// <summary>The pushes that news may wait for on its way through a busy cluster.</summary>
    private const int PushesOnTheWay = 4;

    /// <summary>In probe intervals: how long a refusal counts.</summary>
    private const int IntervalsRefused = 60;

    /// <summary>In probe timeouts: how long a fetch makes news count for longer.</summary>
    private const int TimeoutsPerFetch = 20;

    private const int MostFetches = 7;

    /// <summary>The maximum number of members of each kind. More would leave little to compare.</summary>
    private const int MostMembers = MemberMask.Bits;

    private readonly Lock _gate = new();
    private readonly Queue<(string Name, long Time)> _pushed = [];
    private readonly OrderedDictionary<string, long> _refused = new(StringComparer.Ordinal);
    private readonly Pace _fetches = new(options.TimeProvider, TimeoutsPerFetch * options.ProbeTimeout, MostFetches);

    /// <summary>The time in which pushed news normally reaches all members: 0.3 s on a local network.</summary>
    public TimeSpan TravelTime => (PushesOnTheWay * PushInterval) + (options.ProbeTimeout / 4);

    /// <summary>Whether this node has just pushed news.</summary>
    public bool IsFlowing
    {
        get
        {
            lock (_gate)
            {
                Expire();
                return _pushed.Count > 0;
            }
        }
    }

    private TimeProvider Time => options.TimeProvider;

    /// <summary>Notes that news of a member is pushed.</summary>
    public void Add(string name)
    {
        lock (_gate)
        {
            _refused.Remove(name);
            _pushed.Enqueue((name, Time.GetTimestamp()));
            Expire();
        }
    }

    /// <summary>Notes that news of a member was not believed.</summary>
    public void AddRefused(string name)
    {
        lock (_gate)
        {
            _refused.Remove(name);
            _refused.Add(name, Time.GetTimestamp());
            Expire();
        }
    }

    /// <summary>
    /// Notes a fetch while news flows. Where news is slower than <see cref="TravelTime"/>, each comparison would lead to one. So each fetch
    /// makes news count for longer, until they become rare.
    /// </summary>
    public void AddFetch()
    {
        lock (_gate)
        {
            _fetches.TryTake();
        }
    }

    /// <summary>Adds the members to a mask.</summary>
    public void Mark(MemberMask mask)
    {
        lock (_gate)
        {
            Expire();
            foreach (string name in _pushed.Select(news => news.Name).Concat(_refused.Keys))
            {
                mask.Add(name);
            }
        }
    }

    /// <summary>Whether this node has refused news, and has no other reason to leave members out.</summary>
    public bool HasOnlyRefused()
    {
        lock (_gate)
        {
            Expire();
            return _pushed.Count == 0 && _refused.Count > 0;
        }
    }

    private void Expire()
    {
        TimeSpan travel = TravelTime * (1 + _fetches.Recent);
        while (_pushed.TryPeek(out (string Name, long Time) oldest)
            && (_pushed.Count > MostMembers || Time.GetElapsedTime(oldest.Time) >= travel))
        {
            _pushed.Dequeue();
        }

        TimeSpan refusal = IntervalsRefused * options.ProbeInterval;
        while (_refused.Count > MostMembers || (_refused.Count > 0 && Time.GetElapsedTime(_refused.GetAt(0).Value) >= refusal))
        {
            _refused.RemoveAt(0);
        }
    }
}
