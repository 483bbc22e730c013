namespace Gossip.InstanceTests.World;

/// <summary>How one machine sees a folder.</summary>
/// <param name="volume">The folder, which other machines may share.</param>
/// <param name="clock">The clock.</param>
internal sealed class Mount(Volume volume, VirtualClock clock)
{
    /// <summary>In seconds. The default of the SMB client of Windows.</summary>
    private const double ListingLifetime = 10;

    private Dictionary<string, StoredFile> _listing = [];
    private double _listed = double.MinValue;

    public Volume Volume { get; set; } = volume;

    public Dictionary<string, StoredFile> Files => Volume.Files;

    public MountFault Fault { get; private set; }

    /// <summary>Whether files that others create are unknown until the listing is renewed.</summary>
    public bool ListsLate { get; set; }

    /// <summary>Whether files that others delete are listed until then too. They do not open.</summary>
    public bool ListsDeleted { get; set; }

    public Periods Failures { get; } = new(clock);

    public Periods Hangs { get; } = new(clock);

    /// <summary>Whether calls can take time, for which they need a <see cref="Fiber"/>.</summary>
    public bool DelaysCalls => Fault is MountFault.Hanging or MountFault.Slow or MountFault.HangingOnce;

    /// <summary>Whether the one call of <see cref="MountFault.HangingOnce"/> has begun.</summary>
    public bool HoldsCall { get; set; }

    /// <summary>When a call was first denied, or began to hang.</summary>
    public double? FirstFailedUse { get; private set; }

    /// <summary>The files that a listing shows.</summary>
    public IEnumerable<KeyValuePair<string, StoredFile>> Listed =>
        Files.Concat(_listing.Where(file => !Files.ContainsKey(file.Key))).ToList().Where(file => Shows(file.Key));

    public void Fail(MountFault fault)
    {
        Fault = fault;
        HoldsCall = false;
        Failures.Set(fault != MountFault.None);
        Hangs.Set(fault == MountFault.Hanging);
    }

    public void NoteFailedUse() => FirstFailedUse ??= clock.Now;

    public bool Shows(string name)
    {
        if (ListsLate && clock.Now - _listed >= ListingLifetime)
        {
            _listing = new(Files);
            _listed = clock.Now;
        }

        return (ListsDeleted || Files.ContainsKey(name)) && !Hides(name);
    }

    /// <summary>Returns whether the present listing lacks a file.</summary>
    public bool Hides(string name) => ListsLate && clock.Now - _listed < ListingLifetime && !_listing.ContainsKey(name);

    public void Add(string name, StoredFile file)
    {
        Files[name] = file;
        _listing[name] = file;
    }

    public StoredFile? Remove(string name)
    {
        _listing.Remove(name);
        return Files.Remove(name, out StoredFile? file) ? file : null;
    }
}

internal enum MountFault
{
    None,
    Denied,
    Hanging,
    Full,

    /// <summary>It takes every write, and reports only at the flush that it is full, as NFS can.</summary>
    FullAtFlush,

    /// <summary>It refuses every change.</summary>
    ReadOnly,

    /// <summary>Each call takes a moment, and works.</summary>
    Slow,

    /// <summary>The next call hangs until the fault ends, and the others work.</summary>
    HangingOnce,
}
