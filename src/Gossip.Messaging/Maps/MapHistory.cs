namespace Gossip.Messaging.Maps;

/// <summary>
/// What a member knows about the past of its copy of a map: which removals it remembers, and up to when it was in step with others. After a long
/// separation this tells an entry that another member has removed and forgotten from one that it never had. Times are in ticks. Without I/O and clock.
/// </summary>
/// <param name="memory">How long removals are remembered at least.</param>
/// <param name="now">The time.</param>
internal sealed class MapHistory(TimeSpan memory, long now)
{
    /// <summary>How many removals are remembered at most. The oldest are forgotten first.</summary>
    public const int MaximumRemovals = 100_000;

    /// <summary>Removals are forgotten in steps of this length, so that all members forget the same ones.</summary>
    private const long Step = TimeSpan.TicksPerMinute;

    /// <summary>Of the members that were lost, this many are remembered.</summary>
    private const int MaximumPartings = 1000;

    /// <summary>Up to when members that are no longer linked were in step with this one, by name.</summary>
    private readonly Dictionary<string, long> _partings = new(StringComparer.Ordinal);
    private long _since = now;
    private long _swept = now;

    /// <summary>Removals from a file are remembered from the start on, because other members may have older files.</summary>
    private long _keepsAllUntil;

    /// <summary><see cref="InStep"/> of the file that this member has started with.</summary>
    private long _inStepBeforeStart;

    /// <summary>Whether this member has dropped entries, and so lacks some that were not removed.</summary>
    private bool _hasGaps;

    /// <inheritdoc cref="MapSummary.Since"/>
    public long Since => _hasGaps ? DateTime.MaxValue.Ticks : _since;

    /// <inheritdoc cref="MapSummary.Forgotten"/>
    public long Forgotten { get; private set; }

    /// <summary>When this member was last in step with any other.</summary>
    public long InStep { get; private set; }

    /// <summary>Continues with what a file has kept.</summary>
    public void Load(MapImage image, long now)
    {
        InStep = _inStepBeforeStart = image.InStep;
        Forgotten = image.Forgotten;
        _keepsAllUntil = now + memory.Ticks;
    }

    /// <summary>Takes back times that are ahead after the clock was corrected.</summary>
    public void Correct(long now)
    {
        _since = Math.Min(_since, now);
        _swept = Math.Min(_swept, now);
        _keepsAllUntil = Math.Min(_keepsAllUntil, now + memory.Ticks);
        Forgotten = Math.Min(Forgotten, now);
        InStep = Math.Min(InStep, now);
    }

    public void Dropped() => _hasGaps = true;

    /// <summary>A link begins. The two were in step until their last one ended.</summary>
    public void Meet(MapLink link)
    {
        // Being in step with others that have come back with their files says nothing about a member that has run all along.
        bool returnsToIt = link.Summary.Since <= _inStepBeforeStart && _inStepBeforeStart < _since;
        link.Told = link.Heard = _partings.Remove(link.Peer.Member.Name, out long parting) ? parting : returnsToIt ? _inStepBeforeStart : InStep;
    }

    /// <summary>A link has ended.</summary>
    public void Part(MapLink link)
    {
        _partings[link.Peer.Member.Name] = Math.Min(link.Told, link.Heard);
        if (_partings.Count > MaximumPartings)
        {
            _partings.Remove(_partings.MinBy(parting => parting.Value).Key);
        }
    }

    /// <summary>The member has everything that this one has.</summary>
    public void RecordTold(MapLink link, long time)
    {
        link.Told = time;
        InStep = Math.Max(InStep, Math.Min(link.Told, link.Heard));
    }

    /// <summary>This member has everything that the other one has, so it knows as much about the past.</summary>
    public void RecordHeard(MapLink link, long now)
    {
        link.Heard = now;
        InStep = Math.Max(InStep, Math.Min(link.Told, link.Heard));
        _since = Math.Min(_since, link.Summary.Since);
        Forgotten = Math.Max(Forgotten, Math.Min(link.Summary.Forgotten, now));
    }

    /// <summary>The two copies are the same.</summary>
    public void RecordSame(MapLink link, long now)
    {
        _hasGaps = false;
        RecordTold(link, now);
        RecordHeard(link, now);
    }

    /// <summary>
    /// Returns whether an entry that the linked member lacks was removed there: it had the entry once, has run all along, and has forgotten removals that
    /// this member may not have heard of. A removal is later than its entry, so a recent entry is always safe.
    /// </summary>
    public static bool WasRemovedThere(MapLink link, MapEntry entry) =>
        !entry.IsRemoval && entry.Known <= link.Told && link.Summary.Since <= link.Told && link.Summary.Forgotten > Math.Max(link.Heard, entry.Stamp.Time);

    /// <summary>Returns whether a removal is older than what this member remembers.</summary>
    public bool HasForgotten(MapEntry entry) => entry.IsRemoval && entry.Stamp.Time <= Forgotten;

    /// <summary>Forgets the removals that are old enough and known to all linked members, and the oldest if there are too many.</summary>
    public void Forget(SharedEntries entries, IEnumerable<MapLink> links, long now)
    {
        // Looking for old removals takes a moment, so there may be a few more in between.
        if (entries.RemovalCount == 0 || (now - _swept < Step && entries.RemovalCount <= MaximumRemovals * 5 / 4))
        {
            return;
        }

        _swept = now;
        long old = now < _keepsAllUntil ? Forgotten : Math.Max(Forgotten, (now - memory.Ticks) / Step * Step);
        long told = links.Select(link => link.Told).DefaultIfEmpty(now).Min();
        long surplus = 0;
        MapEntry[] removals = [.. entries.All.Where(entry => entry.IsRemoval)];
        if (removals.Length > MaximumRemovals)
        {
            Array.Sort(removals, (one, other) => one.Stamp.CompareTo(other.Stamp));
            surplus = removals[removals.Length - MaximumRemovals - 1].Stamp.Time;
        }

        foreach (MapEntry removal in removals)
        {
            // It is ahead if it came while the clock was wrong.
            removal.Known = Math.Min(removal.Known, now);
            if (removal.Stamp.Time <= surplus || (removal.Stamp.Time <= old && removal.Known <= told))
            {
                entries.Forget(removal);
                Forgotten = Math.Max(Forgotten, removal.Stamp.Time);
            }
        }
    }
}
