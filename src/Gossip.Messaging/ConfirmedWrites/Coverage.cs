using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Messaging.Majority;
using Gossip.Messaging.Maps;
using Gossip.Wire;

namespace Gossip.Messaging.ConfirmedWrites;

/// <summary>
/// The writes that one copy of a map with confirmed writes has had: a version vector, with a time for each writer. It stands in for the
/// removals that the copy has forgotten (Bieniusa and others, "An Optimized Conflict-free Replicated Set", 2012). Times are those of
/// stamps. Without I/O and clock.
/// </summary>
internal sealed class Coverage
{
    /// <summary>Each run of a process is a writer. Beyond this many, the one that was heard of least recently is forgotten.</summary>
    public const int MostWriters = 512;

    private const int WriterLength = sizeof(ulong) + (3 * sizeof(long));

    /// <summary>In ticks. A member that is cut off stops writing within this time of its last answer.</summary>
    private const long LastWrites = 5 * TimeSpan.TicksPerSecond;

    private readonly Dictionary<ulong, Writer> _writers = [];

    /// <summary>The latest time of the writers that are forgotten.</summary>
    private long _floor;

    /// <summary>The latest stamp that has ended an entry, and of which no trace may be left.</summary>
    private long _horizon;

    /// <summary>The latest removal that a loaded snapshot had forgotten.</summary>
    private long _loaded;

    /// <exception cref="WireException">The bytes are malformed.</exception>
    public static Coverage Read(ref MapReader reader)
    {
        var coverage = new Coverage { _horizon = reader.ReadTime(), _floor = reader.ReadTime() };
        int count = reader.ReadCount(WriterLength);
        if (count > MostWriters)
        {
            throw new WireException("A message about a map names too many writers.");
        }

        for (int i = 0; i < count; i++)
        {
            ulong instance = reader.ReadUInt64();
            coverage._writers[instance] = new Writer { Had = reader.ReadTime(), Seen = reader.ReadTime(), Doubted = reader.ReadTime() };
        }

        return coverage;
    }

    public void Write(MapWriter output)
    {
        output.Write(_horizon);
        output.Write(_floor);
        output.Write(_writers.Count);
        foreach ((ulong instance, Writer writer) in _writers)
        {
            output.Write(instance);
            output.Write(writer.Had);
            output.Write(writer.Seen);
            output.Write(writer.Doubted);
        }
    }

    /// <summary>Judges a version that the copy lacks.</summary>
    public Absence Explain(MapEntry entry)
    {
        // A renewal so long after the horizon shows that a member still served the entry then.
        long written = entry.Stamp.Time;
        bool livedAfterHorizon = written > _horizon || entry.LastUse > _horizon + Contact.Patience;
        if (entry.IsRemoval || livedAfterHorizon)
        {
            return Absence.Missed;
        }

        Writer? writer = _writers.GetValueOrDefault(entry.Stamp.Writer);
        if (written <= writer?.Had)
        {
            return Absence.Ended;
        }

        return written <= writer?.Doubted || written <= _floor ? Absence.InDoubt : Absence.Missed;
    }

    /// <summary>The copy forgets a removal or a lapse with this stamp.</summary>
    public void Forget(long time) => _horizon = Math.Max(_horizon, time);

    /// <summary>The copy has loaded a snapshot. That has no trace of the writes that its forgotten removals have ended.</summary>
    public void Load(long forgotten) => _loaded = Math.Max(_loaded, forgotten);

    /// <summary>The copy has had every write of a process up to a time.</summary>
    public void Cover(ulong instance, long time)
    {
        Writer writer = WriterOf(instance);
        writer.Had = Math.Max(writer.Had, time);
    }

    /// <summary>The copy has had a write, from a source that has the writer's earlier ones too. Those may still be on their way.</summary>
    public void See(Stamp stamp)
    {
        Writer writer = WriterOf(stamp.Writer);
        writer.Seen = Math.Max(writer.Seen, stamp.Time);
    }

    /// <summary>The copy serves, so it has every write that has returned. That settles the writers that it is not in touch with.</summary>
    public void Serve(Verdict verdict, long now)
    {
        _floor = Math.Max(_floor, _loaded);
        foreach ((ulong instance, Writer writer) in _writers)
        {
            if (writer.Seen > writer.Had && !IsAwaited(verdict, instance))
            {
                writer.Had = writer.Seen;
            }
        }

        foreach (Seat seat in verdict.IsAlwaysMost ? [] : verdict.Seats)
        {
            // After a longer silence, the writer may have given up this member, and served without it.
            Writer? silent = seat.IsAwaited ? null : _writers.GetValueOrDefault(seat.Peer.Instance);
            if (silent is not null && now - silent.Had < 2 * LastWrites)
            {
                silent.Doubted = Math.Max(silent.Doubted, Math.Min(now, silent.Had + LastWrites));
            }
        }
    }

    /// <summary>The copy has got all entries of another.</summary>
    public void Merge(Coverage other)
    {
        Forget(other._horizon);
        _floor = Math.Max(_floor, other._floor);
        foreach ((ulong instance, Writer theirs) in other._writers.Where(pair => IsWorthKeeping(pair.Value)))
        {
            Writer own = WriterOf(instance);
            own.Had = Math.Max(own.Had, theirs.Had);
            own.Seen = Math.Max(own.Seen, theirs.Seen);
            own.Doubted = Math.Max(own.Doubted, theirs.Doubted);
        }
    }

    /// <summary>The copy has had nothing.</summary>
    public void Clear()
    {
        _writers.Clear();
        _floor = 0;
        _loaded = 0;
        _horizon = 0;
    }

    private bool IsWorthKeeping(Writer writer) => writer.Latest > _floor || _writers.Count < MostWriters;

    private static bool IsAwaited(Verdict verdict, ulong instance) =>
        Array.Exists(verdict.Seats, seat => seat.IsAwaited && seat.Peer.Instance == instance);

    private Writer WriterOf(ulong instance)
    {
        if (_writers.TryGetValue(instance, out Writer? writer))
        {
            return writer;
        }

        if (_writers.Count == MostWriters)
        {
            (ulong oldest, Writer forgotten) = _writers.MinBy(pair => pair.Value.Latest);
            _writers.Remove(oldest);
            _floor = Math.Max(_floor, Math.Max(forgotten.Had, forgotten.Doubted));
        }

        return _writers[instance] = new Writer();
    }

    private sealed class Writer
    {
        /// <summary>The copy has had all its writes up to this time.</summary>
        public long Had { get; set; }

        /// <summary>Its latest write that the copy has had.</summary>
        public long Seen { get; set; }

        /// <summary>The copy has had its confirmed writes up to this time. It may have made others just before it was cut off.</summary>
        public long Doubted { get; set; }

        public long Latest => Math.Max(Had, Math.Max(Seen, Doubted));
    }
}
