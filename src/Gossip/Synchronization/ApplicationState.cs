using Gossip.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Synchronization;

/// <summary>Gets the application's state, and passes the state of others to the application. A failure there does not affect the members.</summary>
internal sealed class ApplicationState(GossipOptions options, NodeDiagnostics diagnostics, MemberTable table)
{
    private readonly ApplicationCalls _calls = new(options.TimeProvider, mostOverdue: 16);

    /// <returns>The state; empty when the application has none, fails, or returns more than a push/pull can carry.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> GetLocalStateAsync(bool join, CancellationToken cancellationToken)
    {
        if (options.StateExchange is not { } exchange)
        {
            diagnostics.StateSizes.NoteSent(table.Snapshot.EncodedLength, application: 0);
            return default;
        }

        // Less than the other side waits, so that the members are exchanged in any case.
        ReadOnlyMemory<byte> state = await RunAsync(token => exchange.GetLocalStateAsync(join, token), options.StreamTimeout / 2, cancellationToken);
        diagnostics.StateSizes.NoteSent(table.Snapshot.EncodedLength, state.Length);
        if (state.Length <= WireLimits.MaximumUserState)
        {
            return state;
        }

        Withheld(state.Length, $"The maximum is {WireLimits.MaximumUserState:N0}.");
        return default;
    }

    /// <summary>Reports that the state was not sent, so that the members could be.</summary>
    public void Withheld(int length, string reason) => diagnostics.PolicyFailed(
        nameof(IStateExchange), new InvalidOperationException($"The state has {length:N0} bytes and was not sent. {reason}"));

    public async ValueTask MergeRemoteStateAsync(ReadOnlyMemory<byte> state, bool join, CancellationToken cancellationToken)
    {
        if (!state.IsEmpty && options.StateExchange is { } exchange)
        {
            state = state.ToArray(); // the call may outlast the exchange, whose buffer is reused
            await RunAsync(MergeAsync, options.StreamTimeout, cancellationToken);
            async ValueTask<bool> MergeAsync(CancellationToken token)
            {
                await exchange.MergeRemoteStateAsync(state, join, token);
                return true;
            }
        }
    }

    private async ValueTask<T?> RunAsync<T>(Func<CancellationToken, ValueTask<T>> step, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await _calls.RunAsync(step, timeout, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (Exception exception)
        {
            diagnostics.PolicyFailed(nameof(IStateExchange), exception);
            return default;
        }
    }
}
