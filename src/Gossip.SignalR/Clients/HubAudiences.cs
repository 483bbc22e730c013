using Gossip.SignalR.Servers;

namespace Gossip.SignalR.Clients;

/// <summary>
/// The clients of this server by topic: all of them, each connection, user and group. This server subscribes to a topic while it has a client
/// there.
/// </summary>
internal sealed class HubAudiences(HubBus bus)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, HubClient> _clients = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Audience> _audiences = new(StringComparer.Ordinal);

    public bool HasClients
    {
        get
        {
            lock (_lock)
            {
                return _clients.Count > 0;
            }
        }
    }

    /// <summary>Adds a client with its first topics.</summary>
    /// <returns>A task that completes when messages of other servers reach it.</returns>
    public Task AddAsync(HubClient client, IEnumerable<string> topics)
    {
        lock (_lock)
        {
            _clients.Add(client.Id, client);
            return Task.WhenAll(topics.Select(topic => Enter(client, topic)).ToArray());
        }
    }

    /// <summary>Removes a client from all of its topics.</summary>
    public void Remove(HubClient client)
    {
        lock (_lock)
        {
            _clients.Remove(client.Id);
            foreach (string topic in client.Topics.ToArray())
            {
                Leave(client, topic);
            }
        }
    }

    /// <summary>Finds a client of this server.</summary>
    public HubClient? Find(string connectionId)
    {
        lock (_lock)
        {
            return _clients.GetValueOrDefault(connectionId);
        }
    }

    /// <summary>The clients of this server that a topic reaches.</summary>
    public HubClient[] Of(string topic)
    {
        lock (_lock)
        {
            return _audiences.TryGetValue(topic, out Audience? audience) ? audience.Snapshot() : [];
        }
    }

    /// <summary>Adds a client to a topic, or removes it.</summary>
    /// <returns>A task that completes when messages of other servers follow the change; <see langword="null"/> if the client is not here.</returns>
    public Task? ChangeAsync(string connectionId, string topic, bool isAdded)
    {
        lock (_lock)
        {
            if (!_clients.TryGetValue(connectionId, out HubClient? client))
            {
                return null;
            }

            if (isAdded)
            {
                return Enter(client, topic);
            }

            Leave(client, topic);
            return Task.CompletedTask;
        }
    }

    /// <summary>The bus is called under the lock, so that its calls for a topic come in the order of the changes.</summary>
    private Task Enter(HubClient client, string topic)
    {
        if (!_audiences.TryGetValue(topic, out Audience? audience))
        {
            _audiences[topic] = audience = new Audience(bus.SubscribeAsync(topic));
        }

        if (client.Topics.Add(topic))
        {
            audience.Add(client);
        }

        return audience.Subscribed;
    }

    private void Leave(HubClient client, string topic)
    {
        if (client.Topics.Remove(topic) && _audiences[topic].RemoveIsLast(client))
        {
            _audiences.Remove(topic);
            bus.Unsubscribe(topic);
        }
    }

    private sealed class Audience(Task subscribed)
    {
        private readonly HashSet<HubClient> _clients = [];
        private HubClient[]? _snapshot;

        /// <summary>Completes when the other servers know that this one subscribes.</summary>
        public Task Subscribed => subscribed;

        public HubClient[] Snapshot() => _snapshot ??= [.. _clients];

        public void Add(HubClient client)
        {
            _clients.Add(client);
            _snapshot = null;
        }

        /// <summary>Removes a client, and tells whether it was the last one.</summary>
        public bool RemoveIsLast(HubClient client)
        {
            _clients.Remove(client);
            _snapshot = null;
            return _clients.Count == 0;
        }
    }
}
