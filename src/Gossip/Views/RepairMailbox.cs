using Gossip.Scheduling;

namespace Gossip.Views;

/// <summary>
/// The channel of the loop that repairs the view. It holds one node to ask: a later request replaces an earlier one, because any node
/// whose view differs will do. A node that offers a new batch comes first.
/// </summary>
internal sealed class RepairMailbox(StrandGuard strand = default)
{
    private const int MostRemembered = 32;

    private readonly Signal _filled = new();

    /// <summary>The latest batches that this node has fetched or offered. Each is offered by several neighbours.</summary>
    private readonly Queue<uint> _batches = [];

    private (NodeAddress Partner, uint? Batch)? _next;

    public bool HasRequest => _next is not null;

    public bool HasBatch => _next?.Batch is not null;

    /// <summary>Posts a node to ask, and the batch that it offers, if any.</summary>
    public void Ask(NodeAddress partner, uint? batch = null)
    {
        strand.AssertCurrent();
        bool comesFirst = batch is { } offered ? !_batches.Contains(offered) : _next?.Batch is null;
        if (comesFirst)
        {
            _next = (partner, batch);
            _filled.Set();
        }
    }

    /// <summary>Posts a node whose view is not known to differ. It replaces no other request.</summary>
    public void Suggest(NodeAddress partner)
    {
        if (_next is null)
        {
            Ask(partner);
        }
    }

    /// <summary>Makes the loop look whether a batch is to be offered.</summary>
    public void Wake() => _filled.Set();

    /// <summary>Waits until something has been posted since the last wait.</summary>
    public ValueTask WaitAsync(CancellationToken cancellationToken) => _filled.WaitAsync(cancellationToken);

    public (NodeAddress Partner, uint? Batch)? Take()
    {
        strand.AssertCurrent();
        (NodeAddress, uint?)? next = _next;
        _next = null;
        return next;
    }

    /// <summary>Ignores the offers of a batch that this node has.</summary>
    public void Ignore(uint batch)
    {
        strand.AssertCurrent();
        if (_next?.Batch == batch)
        {
            _next = null;
        }

        _batches.Enqueue(batch);
        if (_batches.Count > MostRemembered)
        {
            _batches.Dequeue();
        }
    }
}
