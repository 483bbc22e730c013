using Gossip.Scheduling;

namespace Gossip.Synchronization;

/// <summary>What others have asked of the <see cref="PushPullSyncer"/> since it last looked.</summary>
/// <param name="Partner">The latest member with which to exchange the state soon.</param>
/// <param name="HasReturned">Whether this node is back after a restart or a long pause.</param>
internal readonly record struct SyncRequests(NodeAddress? Partner, bool HasReturned);

/// <summary>The channel of the <see cref="PushPullSyncer"/>. It is never full: its messages merge, and the latest partner counts.</summary>
internal sealed class SyncMailbox(StrandGuard strand = default)
{
    private readonly Signal _filled = new();
    private SyncRequests _requests;

    /// <summary>Posts a member whose view probably differs, and cannot be compared by probes.</summary>
    public void ExchangeWith(NodeAddress partner)
    {
        strand.AssertCurrent();
        _requests = _requests with { Partner = partner };
        _filled.Set();
    }

    /// <summary>Posts that others remember this node from before a restart or a long pause, and have to hear that it is back.</summary>
    public void Returned()
    {
        strand.AssertCurrent();
        _requests = _requests with { HasReturned = true };
        _filled.Set();
    }

    /// <summary>Makes the syncer look at its schedule again: a time has come, or this node has learned who has its name.</summary>
    public void Wake() => _filled.Set();

    /// <summary>Waits until something has been posted since the last wait.</summary>
    public ValueTask WaitAsync(CancellationToken cancellationToken) => _filled.WaitAsync(cancellationToken);

    public SyncRequests Take()
    {
        strand.AssertCurrent();
        SyncRequests requests = _requests;
        _requests = default;
        return requests;
    }
}
