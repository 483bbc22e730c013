using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Synchronization.Joins;

/// <summary>
/// The exchanges that may still bring a state. One that has not connected within <see cref="GossipOptions.ProbeTimeout"/> is not waited
/// for, because lists of seeds name machines that are down. Only for the loops of the node.
/// </summary>
internal sealed class ExchangesUnderWay(NodeContext node)
{
    private const long Never = long.MaxValue;

    /// <summary>For each exchange, the timestamp at which waiting for it ends.</summary>
    private readonly Dictionary<Exchange, long> _ends = [];
    private readonly List<Signal> _waiting = [];

    /// <summary>Notes an exchange, until the result is disposed.</summary>
    public Exchange Begin()
    {
        var exchange = new Exchange(this);
        Set(exchange, Never);
        return exchange;
    }

    /// <summary>Waits until no exchange is worth waiting for, or until one has ended and the caller has what it needs.</summary>
    public async Task WaitAsync(Func<bool> isDone, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        var changed = new Signal();
        using var timer = new DeadlineTimer(node.Time, changed.Set);
        _waiting.Add(changed);
        try
        {
            while (!isDone() && _ends.Values.DefaultIfEmpty(long.MinValue).Max() is var end && node.Time.GetTimestamp() < end)
            {
                if (end != Never)
                {
                    timer.Set(end);
                }

                await changed.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            _waiting.Remove(changed);
        }
    }

    private void Set(Exchange exchange, long end)
    {
        node.Strand.AssertCurrent();
        _ends[exchange] = end;
        _waiting.ForEach(waiting => waiting.Set());
    }

    private void SetPatience(Exchange exchange) => Set(exchange, node.Time.After(node.Time.GetTimestamp(), node.Options.ProbeTimeout));

    private void End(Exchange exchange)
    {
        node.Strand.AssertCurrent();
        _ends.Remove(exchange);
        _waiting.ForEach(waiting => waiting.Set());
    }

    /// <summary>One exchange.</summary>
    public sealed class Exchange(ExchangesUnderWay all) : IDisposable
    {
        public void NoteConnecting() => all.SetPatience(this);

        public void NoteConnected() => all.Set(this, Never);

        public void Dispose() => all.End(this);
    }
}
