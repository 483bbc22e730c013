using System.Net;
using Gossip.Simulation.Network;

namespace Gossip.InstanceTests.World;

/// <summary>A machine, which runs one instance at a time.</summary>
internal sealed class Machine(char name, InMemoryTransport place, Mount registry, Mount folder)
{
    public char Name => name;

    /// <summary>Stands for all its instances in a partition.</summary>
    public InMemoryTransport Place => place;

    public IPEndPoint EndPoint => place.EndPoint;

    public Mount Registry => registry;

    /// <summary>Has the save. That may be the registry's mount.</summary>
    public Mount Folder => folder;

    public Instance? Latest { get; set; }

    public Instance? Running => Latest is { HasEnded: false } ? Latest : null;

    /// <summary>Machines reach each other if this is equal.</summary>
    public int Side { get; set; }
}

/// <summary>How one machine sees a folder.</summary>
/// <param name="files">The files by their names, which other machines may share.</param>
/// <param name="clock">The clock.</param>
internal sealed class Mount(Dictionary<string, StoredFile> files, VirtualClock clock)
{
    /// <summary>In seconds. The default of the SMB client of Windows.</summary>
    private const double ListingLifetime = 10;

    private HashSet<string> _listing = [];
    private double _listed = double.MinValue;

    public Dictionary<string, StoredFile> Files => files;

    public MountFault Fault { get; private set; }

    /// <summary>Whether files that others create are unknown until the listing is renewed.</summary>
    public bool ListsLate { get; set; }

    public Periods Failures { get; } = new(clock);

    public void Fail(MountFault fault)
    {
        Fault = fault;
        Failures.Set(fault != MountFault.None);
    }

    public bool Shows(string name)
    {
        if (ListsLate && clock.Now - _listed >= ListingLifetime)
        {
            _listing = [.. files.Keys];
            _listed = clock.Now;
        }

        return files.ContainsKey(name) && (!ListsLate || _listing.Contains(name));
    }

    public void Add(string name, StoredFile file)
    {
        files[name] = file;
        _listing.Add(name);
    }
}

internal enum MountFault
{
    None,
    Denied,
    Hanging,
    Full,
}

internal sealed class StoredFile
{
    public MemoryStream Content { get; } = new();

    public DateTime Written { get; set; }
}

/// <summary>The times during which something was so, in seconds.</summary>
internal sealed class Periods(VirtualClock clock)
{
    private readonly List<(double From, double To)> _all = [];

    public bool IsOn => _all is [.., (_, double.MaxValue)];

    public void Set(bool isOn)
    {
        if (isOn && !IsOn)
        {
            _all.Add((clock.Now, double.MaxValue));
        }
        else if (!isOn && IsOn)
        {
            _all[^1] = (_all[^1].From, clock.Now);
        }
    }

    public bool Overlaps(double from, double to) => _all.Exists(period => period.From <= to && period.To >= from);

    public double SecondsWithin(double from, double to) =>
        _all.Sum(period => Math.Max(0, Math.Min(Math.Min(period.To, to), clock.Now) - Math.Max(period.From, from)));
}
