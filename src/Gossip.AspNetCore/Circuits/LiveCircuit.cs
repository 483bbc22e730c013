using Microsoft.AspNetCore.Components.Server.Circuits;
using Microsoft.AspNetCore.SignalR;

namespace Gossip.AspNetCore.Circuits;

/// <summary>A circuit of this instance. To be saved, it must lose its connection and then expire. Blazor closes it after it has saved it.</summary>
internal sealed class LiveCircuit(DisconnectedCircuits disconnected, Action<LiveCircuit> forget) : CircuitHandler
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HubCallerContext? _connection;
    private bool _isLeaving;

    /// <summary>The id that its browser has; <see langword="null"/> until the hub has returned it.</summary>
    public string? Secret { get; set; }

    /// <summary>Whether it has its components. Before that, Blazor neither saves it nor reports its end.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>The state from which it resumes, and the name that this had, until it <see cref="IsOpen"/>.</summary>
    public (string Name, byte[] State)? Origin { get; set; }

    public Task Closed => _closed.Task;

    public void Open() => (IsOpen, Origin) = (true, null);

    public void Connect(HubCallerContext connection) => Change(() => _connection = connection);

    /// <summary>The browser may have reconnected before its former connection has ended.</summary>
    /// <returns>Whether that has left the circuit without a connection.</returns>
    public bool Disconnect(HubCallerContext connection) => Change(() => _connection = _connection == connection ? null : _connection) is null;

    public Task SaveAsync()
    {
        Change(() => _isLeaving = true);
        return Closed;
    }

    public void Close()
    {
        _closed.TrySetResult();
        forget(this);
    }

    public override Task OnCircuitClosedAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        Close();
        return Task.CompletedTask;
    }

    /// <summary>Makes a change, and then takes the next step of saving, if that has begun.</summary>
    private HubCallerContext? Change(Action change)
    {
        HubCallerContext? connection;
        lock (_gate)
        {
            change();
            connection = _connection;
            if (!_isLeaving)
            {
                return connection;
            }
        }

        if (connection is null)
        {
            disconnected.Expire(Secret!);
        }

        connection?.Abort();
        return connection;
    }
}
