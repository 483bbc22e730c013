using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Detection;

/// <summary>
/// Finds out which node has a name that two addresses claim. The membership loop does not wait for the result. The address that holds the name is
/// asked first, as thoroughly as in a probe: with a ping that names the member, then through other members and over a stream.
/// </summary>
internal sealed class ClaimVerifier(
    NodeContext node, NodeLoad load, JoinStorm storm, MembershipMailbox mailbox, Pinger pinger, Errands errands)
{
    /// <summary>
    /// The maximum number of claims that are verified concurrently. Any beyond this are dropped: a node that keeps its claim repeats it.
    /// </summary>
    private const int Maximum = 256;

    private int _open;

    public required WorkQueue Work { get; init; }

    /// <summary>Starts to verify a claim. The result is posted as a <see cref="MembershipCommand.SettleClaim"/>.</summary>
    /// <param name="holder">The member that has the name.</param>
    /// <param name="claimant">The member that claims it.</param>
    /// <returns>Whether there was room for one more.</returns>
    public bool TryVerify(Member holder, Member claimant)
    {
        storm.NoteClaim(_open);

        // A claim cannot wait, because it is the refutation of a member that has moved. If other work waits, a new one gets a single ping.
        bool thoroughly = node.Local.Is(holder.Name) || TryPayForCheck();
        if (_open == Maximum || (!thoroughly && claimant.Incarnation <= holder.Incarnation))
        {
            return false;
        }

        _open++;
        errands.Start("verifying a name claim", stopping => VerifyAsync(holder, claimant, thoroughly, stopping));
        return true;
    }

    private bool TryPayForCheck() => !load.Requires(LoadResponse.PingClaimsOnce) && Work.TryStartCheck();

    private async Task VerifyAsync(Member holder, Member claimant, bool thoroughly, CancellationToken cancellationToken)
    {
        // If the verification fails, the holder keeps the name.
        ClaimOutcome outcome = ClaimOutcome.ClaimantSilent;
        try
        {
            outcome = await AskAsync(holder, claimant, thoroughly, cancellationToken);
        }
        finally
        {
            _open--;
            if (!cancellationToken.IsCancellationRequested)
            {
                mailbox.Post(new MembershipCommand.SettleClaim(holder.Name, holder.ListedEndPoint, outcome));
            }
        }
    }

    private async Task<ClaimOutcome> AskAsync(Member holder, Member claimant, bool thoroughly, CancellationToken cancellationToken)
    {
        // This node does not have to ask whether it is there itself.
        bool isLocal = node.Local.Is(holder.Name);
        if (!isLocal && !await AnswersAsync(holder, thoroughly, cancellationToken))
        {
            // A late node may have missed the answer, and stale news is no reason to suspect the holder.
            bool isStale = claimant.Incarnation <= holder.Incarnation;
            return isStale && load.Requires(LoadResponse.IgnoreOlderClaims) ? ClaimOutcome.ClaimantSilent : ClaimOutcome.HolderSilent;
        }

        return await AnswersAsync(claimant, thoroughly: isLocal, cancellationToken) ? ClaimOutcome.BothAnswer : ClaimOutcome.ClaimantSilent;
    }

    /// <summary>Whether a node answers. One with this node's address cannot: the ping would come back to this node, which has another name.</summary>
    private async Task<bool> AnswersAsync(Member target, bool thoroughly, CancellationToken cancellationToken) =>
        !target.ListedEndPoint.Equals(node.Local.EndPoint) && await pinger.AnswersAsync(target, thoroughly, cancellationToken);
}
