using System.Collections.Concurrent;
using System.Data.Common;
using System.Net;
using System.Threading.Channels;
using System.Xml.Linq;
using Gossip.Hosting;
using Gossip.Jobs;
using Gossip.Transports;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Contexts;

internal sealed class WitnessedService(ContextWitness witness) : BackgroundService
{
    public override Task StopAsync(CancellationToken cancellationToken)
    {
        witness.Note("job's stop");
        return base.StopAsync(cancellationToken);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => witness.NoteAsync("job");
}

internal sealed class WitnessedHandler(ContextWitness witness) : IGossipEventHandler, IGossipMessageHandler, IScheduledJob
{
    public ValueTask HandleAsync(NodeEvent change, CancellationToken cancellationToken) => new(witness.NoteAsync("event handler"));

    public ValueTask HandleAsync(UserMessage message, CancellationToken cancellationToken) => new(witness.NoteAsync("message handler"));

    public Task RunAsync(DateTimeOffset dueTime, CancellationToken cancellationToken) => witness.NoteAsync("scheduled job");
}

/// <summary>Notes each call twice, with and without its key. Its entries never expire.</summary>
internal sealed class WitnessedStore(ContextWitness witness) : IDistributedCache
{
    public ConcurrentDictionary<string, byte[]> Entries { get; } = [];

    public IAsyncEnumerable<KeyValuePair<string, DistributedCacheEntryOptions>> List() =>
        witness.Note("ListStore", Entries.Keys).Select(key => KeyValuePair.Create(key, new DistributedCacheEntryOptions()))
            .ToAsyncEnumerable();

    public byte[]? Get(string key) => Use(key).GetValueOrDefault(key);

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => Task.FromResult(Get(key));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Use(key)[key] = value;

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        Task.FromResult(Use(key)[key] = value);

    public void Refresh(string key) => Use(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => Task.FromResult(Use(key));

    public void Remove(string key) => Use(key).TryRemove(key, out _);

    public Task RemoveAsync(string key, CancellationToken token = default) => Task.FromResult(Use(key).TryRemove(key, out _));

    private ConcurrentDictionary<string, byte[]> Use(string key)
    {
        witness.Note("store");
        return witness.Note($"store's {key}", Entries);
    }
}

internal sealed class WitnessedRegistry(ContextWitness witness) : DbDataSource
{
    public override string ConnectionString { get; } =
        $"Data Source={Path.Combine(TemporaryFolder.Create("sqlite"), "app.db")};Pooling=false";

    protected override DbConnection CreateDbConnection() => new SqliteConnection(ConnectionString);

    protected override ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken = default)
    {
        witness.Note("registry");
        return base.OpenDbConnectionAsync(cancellationToken);
    }
}

internal sealed class WitnessedKeyStore(ContextWitness witness) : IXmlRepository
{
    private XElement[] _elements = [];

    public IReadOnlyCollection<XElement> GetAllElements() => witness.Note("key store's read", _elements);

    public void StoreElement(XElement element, string friendlyName) =>
        _elements = witness.Note<XElement[]>("key store's write", [.. _elements, element]);
}

internal sealed class WitnessedSeeds(ContextWitness witness) : ISeedProvider
{
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) =>
        new(witness.Note<string[]>("seed provider", []));
}

internal sealed class WitnessedTransport(ContextWitness witness) : ITransport
{
    private readonly SocketTransport _sockets = new(new() { BindEndPoints = [new(IPAddress.Loopback, 0)] });

    public IReadOnlyList<IPEndPoint> LocalEndPoints => _sockets.LocalEndPoints;

    public ChannelReader<Packet> Packets => _sockets.Packets;

    public ChannelReader<StreamConnection> Connections => _sockets.Connections;

    public ValueTask StartAsync(CancellationToken cancellationToken) => witness.Note("transport", _sockets).StartAsync(cancellationToken);

    public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination) =>
        witness.Note("transport", _sockets).TrySendPacket(payload, destination);

    public ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken) =>
        witness.Note("transport", _sockets).ConnectAsync(destination, cancellationToken);

    public ValueTask DisposeAsync() => _sockets.DisposeAsync();
}
