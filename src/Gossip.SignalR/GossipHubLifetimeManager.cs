using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Gossip.Messaging;
using Gossip.SignalR.Clients;
using Gossip.SignalR.Presence;
using Gossip.SignalR.Servers;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.SignalR;

/// <summary>
/// Sends the messages of a hub to its clients on all servers. Clients of this server get them directly, in the order in which they are sent.
/// Other servers get them through the bus, and only if they have clients for them.
/// </summary>
/// <typeparam name="THub">The type of the hub.</typeparam>
internal sealed class GossipHubLifetimeManager<THub> : HubLifetimeManager<THub>, IAsyncDisposable
    where THub : Hub
{
    /// <summary>How long the other clients wait for one that takes nothing although its backlog is full. Then it is disconnected.</summary>
    private static readonly TimeSpan s_patienceWithClients = TimeSpan.FromSeconds(1);

    /// <summary>How long a group change waits for the server of the connection. It takes milliseconds, but the answer could be missed.</summary>
    private static readonly TimeSpan s_patienceWithServers = TimeSpan.FromSeconds(30);

    /// <summary>How long a connection lasts that begins while the host stops. The host waits for its end, and the client finds another server.</summary>
    private static readonly TimeSpan s_patienceWithLatecomers = TimeSpan.FromSeconds(1);

    private static readonly string s_hub = typeof(THub).Name;

    private readonly HubTopics _topics = new(typeof(THub));
    private readonly HubBus _bus;
    private readonly HubAudiences _audiences;
    private readonly HubRequests _requests;
    private readonly HubPresence _presence;
    private readonly HubFormats<THub> _formats;
    private readonly TimeProvider _time;
    private readonly SignalRLog _log;
    private readonly CancellationToken _hostStopping;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Channel<(HubNotice.GroupChange Request, Task Change)> _groupChanges =
        Channel.CreateBounded<(HubNotice.GroupChange, Task)>(new BoundedChannelOptions(1000) { SingleReader = true, SingleWriter = true });

    private readonly Task _receiving;
    private readonly Task _answering;
    private bool _isProtocolMissing;
    private bool _hasSentOutsideHost;

    public GossipHubLifetimeManager(
        HubMessenger messenger, HubFormats<THub> formats, HubPresence presence, ILoggerFactory loggers, TimeProvider? time = null, IHostApplicationLifetime? host = null)
    {
        _hostStopping = host?.ApplicationStopping ?? default;
        _presence = presence;
        _time = time ?? TimeProvider.System;
        _log = new SignalRLog(loggers.CreateLogger(SignalRLog.Category));
        _formats = formats;
        _requests = new HubRequests(IsConnected, _time);
        _bus = new HubBus(messenger, _topics.Server(_requests.ServerId));
        _audiences = new HubAudiences(_bus);
        _receiving = ReceiveAsync(_stopping.Token);
        _answering = AnswerAsync(_stopping.Token);
    }

    /// <inheritdoc />
    public override Task OnConnectedAsync(HubConnectionContext connection)
    {
        if (_hostStopping.IsCancellationRequested)
        {
            // Until it fires, the system's timers keep it.
            _time.CreateTimer(static late => ((HubConnectionContext)late!).Abort(), connection, s_patienceWithLatecomers, Timeout.InfiniteTimeSpan);
        }

        var client = new HubClient(connection);
        string[] topics = [_topics.All, _topics.Connection(client.Id)];
        return client.User is { } user
            ? Task.WhenAll(_audiences.AddAsync(client, [.. topics, _topics.User(user)]), _presence.ConnectedAsync(user))
            : _audiences.AddAsync(client, topics);
    }

    /// <inheritdoc />
    public override async Task OnDisconnectedAsync(HubConnectionContext connection)
    {
        if (_audiences.Find(connection.ConnectionId) is { } client)
        {
            _audiences.Remove(client);
            _requests.ConnectionClosed(client.Id);
            Task offline = client.User is { } user ? _presence.DisconnectedAsync(user) : Task.CompletedTask;
            await Task.WhenAll(client.FinishAsync(), offline);
        }
    }

    /// <inheritdoc />
    public override Task SendAllAsync(string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAsync([_topics.All], new InvocationMessage(methodName, args), null, cancellationToken);

    /// <inheritdoc />
    public override Task SendAllExceptAsync(
        string methodName, object?[] args, IReadOnlyList<string> excludedConnectionIds, CancellationToken cancellationToken = default) =>
        SendAsync([_topics.All], new InvocationMessage(methodName, args), excludedConnectionIds, cancellationToken);

    /// <inheritdoc />
    public override Task SendConnectionAsync(string connectionId, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAsync([_topics.Connection(connectionId)], new InvocationMessage(methodName, args), null, cancellationToken);

    /// <inheritdoc />
    public override Task SendConnectionsAsync(
        IReadOnlyList<string> connectionIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAsync(connectionIds.Select(_topics.Connection), new InvocationMessage(methodName, args), null, cancellationToken);

    /// <inheritdoc />
    public override Task SendGroupAsync(string groupName, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAsync([_topics.Group(groupName)], new InvocationMessage(methodName, args), null, cancellationToken);

    /// <inheritdoc />
    public override Task SendGroupsAsync(
        IReadOnlyList<string> groupNames, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAsync(groupNames.Select(_topics.Group), new InvocationMessage(methodName, args), null, cancellationToken);

    /// <inheritdoc />
    public override Task SendGroupExceptAsync(
        string groupName,
        string methodName,
        object?[] args,
        IReadOnlyList<string> excludedConnectionIds,
        CancellationToken cancellationToken = default) =>
        SendAsync([_topics.Group(groupName)], new InvocationMessage(methodName, args), excludedConnectionIds, cancellationToken);

    /// <inheritdoc />
    public override Task SendUserAsync(string userId, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAsync([_topics.User(userId)], new InvocationMessage(methodName, args), null, cancellationToken);

    /// <inheritdoc />
    public override Task SendUsersAsync(
        IReadOnlyList<string> userIds, string methodName, object?[] args, CancellationToken cancellationToken = default) =>
        SendAsync(userIds.Select(_topics.User), new InvocationMessage(methodName, args), null, cancellationToken);

    /// <inheritdoc />
    public override Task AddToGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
        ChangeGroupAsync(connectionId, groupName, isAdded: true, cancellationToken);

    /// <inheritdoc />
    public override Task RemoveFromGroupAsync(string connectionId, string groupName, CancellationToken cancellationToken = default) =>
        ChangeGroupAsync(connectionId, groupName, isAdded: false, cancellationToken);

    /// <inheritdoc />
    public override async Task<T> InvokeConnectionAsync<T>(
        string connectionId, string methodName, object?[] args, CancellationToken cancellationToken)
    {
        try
        {
            await _bus.WaitForOthersAsync().WaitAsync(cancellationToken);
            object? result = await _requests.SendAsync(
                connectionId,
                typeof(T),
                Timeout.InfiniteTimeSpan,
                id => SendAsync([_topics.Connection(connectionId)], new InvocationMessage(id, methodName, args), null, cancellationToken),
                cancellationToken);
            return (T)result!;
        }
        catch (OperationCanceledException)
        {
            // This is what SignalR throws without a backplane.
            throw new HubException("Invocation canceled by the server.");
        }
    }

    /// <inheritdoc />
    public override bool TryGetReturnType(string invocationId, [NotNullWhen(true)] out Type? type)
    {
        if (!_requests.TryGetAnswerType(invocationId, out type) && IsOfOtherServer(invocationId, out _))
        {
            type = typeof(RawResult);
        }

        return type is not null;
    }

    /// <inheritdoc />
    public override Task SetConnectionResultAsync(string connectionId, CompletionMessage result)
    {
        if (!IsOfOtherServer(result.InvocationId!, out string? server))
        {
            Complete(connectionId, result);
            return Task.CompletedTask;
        }

        return _audiences.Find(connectionId) is { } client
            ? PublishAsync(
                _topics.Server(server),
                new HubNotice.Answer(result.InvocationId!, connectionId, null, client.Protocol.Name, client.Protocol.GetMessageBytes(result)))
            : Task.CompletedTask;
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _receiving;
        await _answering;
        await _requests.DisposeAsync();
        await _bus.DisposeAsync();
        _stopping.Dispose();
    }

    /// <summary>Sends a message to the clients of each topic. A client with several of the topics gets it several times.</summary>
    private async Task SendAsync(
        IEnumerable<string> topics, InvocationMessage invocation, IReadOnlyList<string>? excluded, CancellationToken cancellationToken)
    {
        if (_bus.IsStarting)
        {
            await _bus.WaitForOthersAsync();
        }
        else if (!_bus.IsRunning && !Interlocked.Exchange(ref _hasSentOutsideHost, true))
        {
            _log.NotRunning(s_hub);
        }

        IReadOnlySet<string> except = excluded is { Count: > 0 } ? excluded.ToHashSet(StringComparer.Ordinal) : ReadOnlySet<string>.Empty;
        var message = new SerializedHubMessage(invocation);
        byte[]? forOthers = null;
        foreach (string topic in topics)
        {
            if (_bus.HasOtherSubscribers(topic))
            {
                forOthers ??= new HubNotice.Invocation(except, _formats.Serialize(message)).ToBytes();
                await _bus.PublishAsync(topic, forOthers);
            }

            await Task.WhenAll(_audiences.Of(topic).Where(client => !except.Contains(client.Id)).Select(client => client.WriteAsync(message)))
                .WaitAsync(cancellationToken);
        }
    }

    private async Task ChangeGroupAsync(string connectionId, string group, bool isAdded, CancellationToken cancellationToken)
    {
        if (_audiences.ChangeAsync(connectionId, _topics.Group(group), isAdded) is { } change)
        {
            await change.WaitAsync(cancellationToken);
            return;
        }

        try
        {
            await _bus.WaitForOthersAsync().WaitAsync(cancellationToken);
            await _requests.SendAsync(
                connectionId,
                typeof(void),
                s_patienceWithServers,
                id => PublishAsync(_topics.Connection(connectionId), new HubNotice.GroupChange(id, isAdded, connectionId, group)),
                cancellationToken);
        }
        catch (ConnectionClosedException)
        {
            // A connection that has closed is in no group.
        }
    }

    private Task PublishAsync(string topic, HubNotice notice) => _bus.PublishAsync(topic, notice.ToBytes()).AsTask();

    private bool IsConnected(string connectionId) => _audiences.Find(connectionId) is not null || _bus.HasOtherSubscribers(_topics.Connection(connectionId));

    private async Task ReceiveAsync(CancellationToken stopping)
    {
        try
        {
            await foreach (Received<ReadOnlyMemory<byte>> message in _bus.ReadAsync(stopping))
            {
                if (message.Missed > 0)
                {
                    _log.Missed(message.Missed, message.Publisher.Name, s_hub);
                    continue;
                }

                try
                {
                    await HandleAsync(message, stopping);
                }
                catch (Exception exception)
                {
                    stopping.ThrowIfCancellationRequested();
                    _log.MessageFailed(message.Publisher.Name, s_hub, exception);
                }
            }
        }
        catch (OperationCanceledException)
        {
            return; // the hub is disposed, or the host has failed to start
        }
        catch (Exception exception)
        {
            if (!stopping.IsCancellationRequested)
            {
                _log.ReceivingFailed(s_hub, exception);
            }
        }
    }

    private async Task HandleAsync(Received<ReadOnlyMemory<byte>> message, CancellationToken stopping)
    {
        switch (HubNotice.Read(message.Message))
        {
            case HubNotice.Invocation invocation:
                await DeliverAsync(message, invocation);
                break;
            case HubNotice.GroupChange request:
                // Other servers have to know of the change before the answer. Messages do not wait for that.
                Task? change = _audiences.ChangeAsync(request.ConnectionId, _topics.Group(request.Group), request.IsAdded);
                await _groupChanges.Writer.WriteAsync((request, change ?? Task.CompletedTask), stopping);
                break;
            case HubNotice.Answer { Protocol: { } protocol } answer:
                Complete(answer, protocol);
                break;
            case HubNotice.Answer { Error: { } error } answer:
                _requests.Fail(answer.RequestId, answer.ConnectionId, new HubException(error));
                break;
            case HubNotice.Answer answer:
                _requests.Complete(answer.RequestId, answer.ConnectionId, null);
                break;
        }
    }

    /// <summary>Passes on a message of another server. A client that takes nothing is disconnected, because all others wait.</summary>
    private async Task DeliverAsync(Received<ReadOnlyMemory<byte>> source, HubNotice.Invocation invocation)
    {
        var message = new SerializedHubMessage([.. invocation.Formats.Select(format => new SerializedMessage(format.Key, format.Value))]);
        var full = new List<(HubClient Client, Task HasRoom)>();
        foreach (HubClient client in _audiences.Of(source.Topic))
        {
            if (invocation.Excluded.Contains(client.Id))
            {
                continue;
            }

            if (!invocation.Formats.ContainsKey(client.Protocol.Name))
            {
                if (!_isProtocolMissing)
                {
                    _isProtocolMissing = true;
                    _log.ProtocolIsMissing(s_hub, client.Protocol.Name, source.Publisher.Name);
                }

                continue;
            }

            Task hasRoom = client.WriteAsync(message);
            if (!hasRoom.IsCompleted)
            {
                full.Add((client, hasRoom));
            }
        }

        if (full.Count == 0)
        {
            return;
        }

        try
        {
            await Task.WhenAll(full.Select(slow => slow.HasRoom)).WaitAsync(s_patienceWithClients, _time);
        }
        catch (TimeoutException)
        {
            foreach ((HubClient client, _) in full.Where(slow => !slow.HasRoom.IsCompleted))
            {
                _log.ClientTooSlow(client.Id, s_hub);
                client.Abort();
            }
        }
    }

    /// <summary>Answers the group changes of other servers, in their order.</summary>
    private async Task AnswerAsync(CancellationToken stopping)
    {
        try
        {
            await foreach ((HubNotice.GroupChange request, Task change) in _groupChanges.Reader.ReadAllAsync(stopping))
            {
                try
                {
                    string? error = null;
                    try
                    {
                        await change;
                    }
                    catch (Exception exception)
                    {
                        error = exception.Message;
                    }

                    if (HubRequests.ServerOf(request.RequestId) is { } server)
                    {
                        await PublishAsync(_topics.Server(server), new HubNotice.Answer(request.RequestId, request.ConnectionId, error, null, default));
                    }
                }
                catch (Exception exception)
                {
                    stopping.ThrowIfCancellationRequested();
                    _log.AnswerFailed(request.ConnectionId, s_hub, exception);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The hub is disposed.
        }
    }

    /// <summary>Reads the result of a client on another server.</summary>
    private void Complete(HubNotice.Answer answer, string protocol)
    {
        if (!_requests.TryGetAnswerType(answer.RequestId, out Type? type))
        {
            return;
        }

        try
        {
            Complete(answer.ConnectionId, _formats.ReadResult(protocol, answer.Result, answer.RequestId, type));
        }
        catch (HubException exception)
        {
            _requests.Fail(answer.RequestId, answer.ConnectionId, exception);
        }
    }

    private void Complete(string connectionId, CompletionMessage result)
    {
        if (result.HasResult)
        {
            _requests.Complete(result.InvocationId!, connectionId, result.Result);
        }
        else
        {
            _requests.Fail(result.InvocationId!, connectionId, new HubException(result.Error));
        }
    }

    private bool IsOfOtherServer(string invocationId, [NotNullWhen(true)] out string? server)
    {
        server = HubRequests.ServerOf(invocationId);
        return server is not null && server != _requests.ServerId;
    }
}
