using Gossip.Messaging.Links;
using Gossip.Scheduling;

namespace Gossip.Messaging;

/// <summary>
/// Takes a messenger from <see cref="MessengerState.Starting"/> to <see cref="MessengerState.Ready"/>, in two steps: it links with the members that
/// the node finds, and then loads what they share. Each step takes at most <see cref="MessengerOptions.StartTimeout"/>.
/// </summary>
internal sealed class LifeCycle(MessengerContext context, Mesh mesh)
{
    private readonly Lock _gate = new();
    private readonly Changes _changes = new();
    private volatile MessengerState _state;
    private volatile bool _isLinked;

    /// <summary>The loads that have not ended, also those of maps that were opened after the start.</summary>
    private readonly List<string> _loading = [];

    public MessengerState State => _state;

    /// <summary>Whether the first step is over.</summary>
    public bool IsLinked => _isLinked;

    private TimeSpan Timeout => context.Options.StartTimeout;

    /// <summary>Moves on to a later state. An earlier one is ignored.</summary>
    public void MoveTo(MessengerState state)
    {
        lock (_gate)
        {
            _state = state > _state ? state : _state;
            _isLinked |= state == MessengerState.Stopped;
        }

        _changes.Announce();
    }

    /// <summary>Runs a load after the first step. The messenger is not ready before it has ended.</summary>
    /// <param name="what">What is loaded, for the log.</param>
    /// <param name="load">Loads it, until the token is cancelled.</param>
    public void Load(string what, Func<CancellationToken, Task> load)
    {
        lock (_gate)
        {
            _loading.Add(what);
        }

        context.Errands.Start("loading what members share", async stopping =>
        {
            try
            {
                await _changes.UntilAsync(() => _isLinked, stopping);
                await StepAsync(load, () => what, stopping);
            }
            finally
            {
                lock (_gate)
                {
                    _loading.Remove(what);
                }

                _changes.Announce();
            }
        });
    }

    /// <summary>Takes the two steps.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            await StepAsync(LinkAsync, () => mesh.FindUnsettled() is [_, ..] names ? $"a link with {string.Join(", ", names)}" : "its seeds", cancellationToken);
        }
        catch (ObjectDisposedException)
        {
            return; // the node has shut down, which stops the messenger
        }

        _isLinked = true;
        _changes.Announce();
        await _changes.UntilAsync(IsLoaded, cancellationToken);
        MoveTo(MessengerState.Ready);
    }

    /// <summary>Waits for the first step. Every call that needs other members begins with this.</summary>
    /// <exception cref="InvalidOperationException">The node has not started in time. The caller may be what holds up the host.</exception>
    public async ValueTask WaitUntilLinkedAsync(CancellationToken cancellationToken)
    {
        if (!_isLinked && !await _changes.UntilAsync(() => _isLinked, Timeout, context.Time, cancellationToken))
        {
            _ = context.Node;
            await _changes.UntilAsync(() => _isLinked, cancellationToken);
        }
    }

    /// <summary>Waits for both steps, and then for members and loads that have come since.</summary>
    public async Task WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        await WaitUntilLinkedAsync(cancellationToken);
        await _changes.UntilAsync(() => _state > MessengerState.Starting, cancellationToken);
        if (_state != MessengerState.Stopped)
        {
            await mesh.WaitForMembersAsync(cancellationToken);
            await _changes.UntilAsync(IsLoaded, cancellationToken);
        }

        ObjectDisposedException.ThrowIf(_state == MessengerState.Stopped, typeof(Messenger));
    }

    private async Task LinkAsync(CancellationToken cancellationToken)
    {
        await context.Node.WaitForFirstSearchAsync(cancellationToken);
        await mesh.WaitForAllMembersAsync(cancellationToken);
    }

    private async Task StepAsync(Func<CancellationToken, Task> step, Func<string> missing, CancellationToken stopping)
    {
        using var deadline = new Deadline(Timeout, context.Time, stopping);
        try
        {
            await step(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            stopping.ThrowIfCancellationRequested();
            context.Log.StartedWithout(Timeout.TotalSeconds, missing());
        }
    }

    private bool IsLoaded()
    {
        lock (_gate)
        {
            return _loading.Count == 0 || _state == MessengerState.Stopped;
        }
    }
}
