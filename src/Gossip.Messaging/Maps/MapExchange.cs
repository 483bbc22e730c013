using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging.Links;
using Gossip.Scheduling;

namespace Gossip.Messaging.Maps;

/// <summary>The replicated maps of a messenger. A message about a map that this member does not have is ignored.</summary>
/// <param name="self">The instance of the messenger.</param>
/// <param name="timeProvider">The clock.</param>
/// <param name="serializer">Serializes the values.</param>
/// <param name="diagnostics">Reports what goes wrong.</param>
internal sealed class MapExchange(ulong self, TimeProvider timeProvider, IMessageSerializer serializer, MapDiagnostics diagnostics) : IExchange
{
    /// <summary>How often each map is compared with the copy of the next linked member.</summary>
    public static readonly TimeSpan CompareInterval = TimeSpan.FromSeconds(2);

    /// <summary>The shortest time between two saves of a changed map.</summary>
    public static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(10);

    private readonly MapClock _clock = new(timeProvider);

    /// <summary>Held while a map is created, which may read a file.</summary>
    private readonly Lock _creation = new();
    private readonly ConcurrentDictionary<string, Entry> _mapsByName = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();

    // Both are replaced, never changed, and in the order of their arrival.
    private Entry[] _maps = [];
    private Peer[] _peers = [];
    private bool _isClosed;

    /// <summary>The names of the maps, and how many entries each has.</summary>
    public IEnumerable<(string Name, int Count)> Counts => Volatile.Read(ref _maps).Select(entry => (entry.Replica.Name, entry.Replica.Count));

    public IEnumerable<MapReplica> Replicas => Volatile.Read(ref _maps).Select(entry => entry.Replica);

    /// <summary>Returns the map of this name. The first call creates it, reads its file and asks the linked members for their copies.</summary>
    /// <exception cref="ArgumentException">The name is empty or too long, or a setting is out of range.</exception>
    /// <exception cref="InvalidOperationException">The map exists with values of another type.</exception>
    public ReplicatedMap<T> Map<T>(string name, ReplicatedMapOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (MapReader.StrictUtf8.GetByteCount(name) > MapEntry.MaximumKeyLength)
        {
            throw new ArgumentException($"The name of a map has at most {MapEntry.MaximumKeyLength} bytes as UTF-8.", nameof(name));
        }

        options ??= new ReplicatedMapOptions();
        options.Validate();
        lock (_creation)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
            Entry entry = _mapsByName.TryGetValue(name, out Entry? existing) ? existing : Create<T>(name, options);
            return entry.Map as ReplicatedMap<T>
                ?? throw new InvalidOperationException($"The map '{name}' exists, but its values are not of the type {typeof(T)}.");
        }
    }

    /// <inheritdoc />
    public void Linked(Peer peer)
    {
        lock (_gate)
        {
            _peers = [.. _peers, peer];
        }

        // One of the two sides asks. If it has no map of the name, the other one has nothing to compare with.
        if (peer.Instance < self)
        {
            foreach (Entry entry in Volatile.Read(ref _maps))
            {
                entry.Replica.Ask(peer);
            }
        }
    }

    /// <inheritdoc />
    public void Lost(Peer peer)
    {
        lock (_gate)
        {
            _peers = [.. _peers.Where(other => other != peer)];
        }

        _clock.Lost(peer.Instance);
        foreach (Entry entry in Volatile.Read(ref _maps))
        {
            entry.Replica.Lost(peer);
        }
    }

    /// <inheritdoc />
    public void Receive(Peer peer, ReadOnlySpan<byte> message)
    {
        var reader = new MapReader(message);
        var type = (MapMessage)reader.ReadByte();
        if (_mapsByName.TryGetValue(reader.ReadKey(), out Entry? entry))
        {
            entry.Replica.Receive(peer, type, ref reader);
        }
    }

    /// <summary>Compares the maps with those of other members, again and again.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await timeProvider.DelayAsync(CompareInterval, cancellationToken);
            Maintain();
        }
    }

    /// <summary>Compares each map with the copy of the next member.</summary>
    internal void Maintain()
    {
        foreach (Entry entry in Volatile.Read(ref _maps))
        {
            entry.Replica.Maintain();
        }
    }

    internal MapReplica? Find(string name) => _mapsByName.GetValueOrDefault(name)?.Replica;

    /// <summary>Saves the maps that have files, and once more at the end. Blocks while the disk is busy, so it runs beside other loops.</summary>
    public async Task SaveAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await timeProvider.DelayAsync(SaveInterval, cancellationToken);
                Save();
            }
        }
        finally
        {
            Save();
        }
    }

    /// <summary>Ends all watches. Later writes fail.</summary>
    public void Close()
    {
        lock (_creation)
        {
            _isClosed = true;
        }

        foreach (Entry entry in _maps)
        {
            entry.Replica.Close();
        }
    }

    private Entry Create<T>(string name, ReplicatedMapOptions options)
    {
        var replica = new MapReplica(name, self, _clock, diagnostics, options);
        var entry = new Entry(new ReplicatedMap<T>(replica, serializer, diagnostics), replica, Load(replica, options.File));
        _mapsByName[name] = entry;
        Peer[] peers;
        lock (_gate)
        {
            // A member that is linked from now on finds the map.
            _maps = [.. _maps, entry];
            peers = _peers;
        }

        foreach (Peer peer in peers)
        {
            replica.Ask(peer);
        }

        return entry;
    }

    [SuppressMessage("Design", "CA1031", Justification = "Whatever is wrong with a file, the map starts.")]
    private MapFile? Load(MapReplica replica, string? path)
    {
        if (path is null)
        {
            return null;
        }

        var file = new MapFile(path, replica.Name);
        try
        {
            if (file.Read() is { } image)
            {
                replica.Load(image);
            }
        }
        catch (InvalidDataException exception)
        {
            diagnostics.FileNotRead(replica.Name, exception.Message);
        }
        catch (Exception exception)
        {
            // It may be good, so it must not be overwritten.
            diagnostics.FileNotRead(replica.Name, $"{exception.Message} The map is not saved until the next start.");
            return null;
        }

        return file;
    }

    [SuppressMessage("Design", "CA1031", Justification = "One file that cannot be written costs only itself.")]
    internal void Save()
    {
        foreach (Entry entry in Volatile.Read(ref _maps))
        {
            try
            {
                entry.File?.Write(entry.Replica);
            }
            catch (Exception exception)
            {
                diagnostics.FileNotWritten(entry.Replica.Name, exception.Message);
            }
        }
    }

    /// <param name="Map">The map as the application sees it.</param>
    /// <param name="Replica">Its content.</param>
    /// <param name="File">Its file, if it has one.</param>
    private sealed record Entry(object Map, MapReplica Replica, MapFile? File);
}
