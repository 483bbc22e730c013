using System.Globalization;
using System.Text;

namespace Gossip.Tests.Documentation.Samples;

#region state exchange
/// <summary>Every node learns the highest number that any of them has seen.</summary>
public sealed class HighestSeen(int own) : IStateExchange
{
    private readonly Lock _lock = new();
    private volatile int _value = own;

    public int Value => _value;

    public ValueTask<ReadOnlyMemory<byte>> GetLocalStateAsync(bool join, CancellationToken cancellationToken) =>
        new(Encoding.UTF8.GetBytes($"{Value}"));

    public ValueTask MergeRemoteStateAsync(ReadOnlyMemory<byte> state, bool join, CancellationToken cancellationToken)
    {
        int remote = int.Parse(state.Span, CultureInfo.InvariantCulture);
        lock (_lock)
        {
            _value = Math.Max(_value, remote);
        }

        return ValueTask.CompletedTask;
    }
}
#endregion
