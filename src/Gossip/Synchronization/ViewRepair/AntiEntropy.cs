using Gossip.Detection.Checks;
using Gossip.Dissemination;
using Gossip.Load;
using Gossip.Load.JoinStorms;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Scheduling;
using Gossip.Views;

namespace Gossip.Synchronization.ViewRepair;

/// <summary>
/// Fetches what this node has missed from a node whose digest differs, and fetches and offers the batches of a join storm (protocol
/// section 10). The loop has one comparison or fetch in flight, so a node that is slow does less, and it backs off after a fetch in vain.
/// </summary>
internal sealed class AntiEntropy(
    NodeContext node, RepairMailbox mailbox, Pinger pinger, Neighbours neighbours, MemberPull pull, DoubtedMembers doubted)
{
    /// <summary>In steps: how long a batch waits for the verification of its sender's new address.</summary>
    private const int StepsForClaim = 5;

    private readonly FetchBackoff _backoff = new(node.Time, node.Time.GetTimestamp());
    private uint _requests;

    /// <summary>Gets the nodes that can only exchange everything.</summary>
    public required SyncMailbox Syncer { get; init; }

    public required JoinStorm Storm { get; init; }

    public required NodeLoad Load { get; init; }

    public required ViewDifferences Differences { get; init; }

    private long Now => node.Time.GetTimestamp();

    /// <summary>An offered batch does not wait for the back-off. While a comparison waits, newer requests replace it.</summary>
    private bool MayAsk => mailbox.HasBatch || Now >= _backoff.Until;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new DeadlineTimer(node.Time, mailbox.Wake);
        while (node.Options.Rules.RepairViews)
        {
            await mailbox.WaitAsync(cancellationToken);
            if (Storm.OfferDue <= Now)
            {
                Offer(node.Table.Digest);
            }

            if (MayAsk && mailbox.Take() is var (partner, batch))
            {
                if (batch is { } offered)
                {
                    await FetchBatchAsync(partner, offered, cancellationToken);
                }
                else
                {
                    await CompareAsync(partner, cancellationToken);
                }
            }

            if (NextDue() is { } due)
            {
                timer.Set(due);
            }
        }
    }

    private long? NextDue() => mailbox.HasRequest ? Math.Min(_backoff.Until, Storm.OfferDue ?? long.MaxValue) : Storm.OfferDue;

    private async Task CompareAsync(NodeAddress partner, CancellationToken cancellationToken)
    {
        // In a quiet cluster, the updates in flight arrive meanwhile. The ping then brings a current digest.
        long started = Now;
        await WaitStepAsync(cancellationToken);
        if (await pinger.CompareAsync(partner, cancellationToken) is not { } comparison)
        {
            return;
        }

        int doubts = doubted.Count;
        bool isInconclusive = false;
        if (comparison.Digest is null)
        {
            await ExchangeAsync(partner, cancellationToken);
        }
        else if (doubted.NeedsFetch)
        {
            // Equal digests prove nothing, because the other node may have been paused too. Its answer has only those it has heard of.
            await FetchAsync(partner, isBatch: false, cancellationToken);
        }
        else if (Differences.Differs(comparison.Digest))
        {
            isInconclusive = !await TryRepairAsync(partner, comparison, cancellationToken);
        }

        doubted.AskRemaining(before: doubts, viewsAgree: comparison.Digest == node.Table.Digest);
        if (isInconclusive)
        {
            // The updates that were in flight have then arrived, or are lost.
            await node.Time.DelayUntilAsync(node.Time.After(started, Differences.UnderWay.TravelTime), cancellationToken);
        }
    }

    /// <summary>memberlist, and versions before 0.5, can only exchange everything.</summary>
    private async Task ExchangeAsync(NodeAddress partner, CancellationToken cancellationToken)
    {
        if (!IsLive(partner))
        {
            await pull.AskAboutItselfAsync(partner, cancellationToken);
            _backoff.Note(IsLive(partner) ? FetchResult.Updates : FetchResult.Nothing, Now, Storm.Step);
        }
        else if (Differences.Guesses.NeedsExchange(partner) && Differences.Guesses.TryGuess())
        {
            Syncer.ExchangeWith(partner);
        }
    }

    /// <summary>Fetches from a node whose digest differs, unless updates that are in flight or were refused explain that.</summary>
    /// <returns>Whether this node has fetched.</returns>
    private async Task<bool> TryRepairAsync(NodeAddress partner, ViewComparison comparison, CancellationToken cancellationToken)
    {
        uint difference = comparison.FindDifference();
        if (difference == 0 && Differences.UnderWay.HasOnlyRefused())
        {
            Differences.Remains(Differences.DifferenceTo(comparison.Digest!.Value), isAnswered: true);
        }

        bool isFlowing = Differences.UnderWay.IsFlowing;
        bool isGuess = isFlowing && comparison.Masked is null;
        if (!Differences.IsWorthFetching(difference) || (isGuess && !Differences.Guesses.TryGuess()))
        {
            return false;
        }

        if (isFlowing)
        {
            Differences.UnderWay.AddFetch();
        }

        FetchResult result = await FetchAsync(partner, isBatch: false, cancellationToken);
        if (!comparison.HasChanged(node.Table.Snapshot))
        {
            Differences.Remains(difference, isAnswered: result != FetchResult.Failed);
        }
        else if (result == FetchResult.Batch)
        {
            Offer(node.Table.Digest);
        }

        return true;
    }

    private async Task FetchBatchAsync(NodeAddress partner, uint batch, CancellationToken cancellationToken)
    {
        if (node.Table.Digest == batch)
        {
            Storm.NoteSeedDone();
            Offer(batch);
        }
        else if (await IsThereAsync(partner, cancellationToken))
        {
            FinishBatch(batch, await FetchAsync(partner, isBatch: true, cancellationToken));
        }

        await WaitStepAsync(cancellationToken);
    }

    private void FinishBatch(uint batch, FetchResult result)
    {
        if (result == FetchResult.Failed)
        {
            return; // another neighbour will offer it too
        }

        // A node that knew more than the batch has still to get that to its seed.
        if (node.Table.Digest == batch)
        {
            Storm.NoteSeedDone();
        }

        if (result == FetchResult.Batch)
        {
            Offer(batch);
        }
        else
        {
            mailbox.Ignore(batch);
        }
    }

    private async Task<FetchResult> FetchAsync(NodeAddress partner, bool isBatch, CancellationToken cancellationToken)
    {
        long started = Now;
        FetchResult result;
        bool hasWithheld;
        Storm.NoteFetchBegan(isBatch);
        try
        {
            result = await pull.AskForDifferenceAsync(partner, salt: ++_requests, cancellationToken);
            if (isBatch)
            {
                await WaitForClaimAsync(partner, cancellationToken);
            }
        }
        finally
        {
            hasWithheld = Storm.NoteFetchEnded(node.Time.GetElapsedTime(started));
        }

        if (hasWithheld && result != FetchResult.Failed)
        {
            result = FetchResult.Batch;
        }

        _backoff.Note(result, Now, Storm.Step);
        if (Load.Requires(LoadResponse.RestAfterFetch))
        {
            TimeSpan duration = node.Time.GetElapsedTime(started);
            _backoff.Rest(Now, duration < node.Options.StreamTimeout ? duration : node.Options.StreamTimeout);
        }

        return result;
    }

    /// <summary>A partner's own move is verified first. A batch that was offered earlier would lack it everywhere.</summary>
    private async Task WaitForClaimAsync(NodeAddress partner, CancellationToken cancellationToken)
    {
        for (int step = 0; step < StepsForClaim && HasPendingClaim(partner); step++)
        {
            await node.Time.DelayAsync(Storm.Step, cancellationToken);
        }
    }

    private async Task WaitStepAsync(CancellationToken cancellationToken)
    {
        long due = node.Time.After(Now, Storm.Step);
        await node.Time.DelayAsync(Storm.Step, cancellationToken);
        Load.NoteWait(due);
    }

    /// <summary>A forged source must not cause a stream to a third party, so a stranger has to answer a ping first.</summary>
    private async Task<bool> IsThereAsync(NodeAddress partner, CancellationToken cancellationToken) =>
        IsLive(partner) || await pinger.CompareAsync(partner, cancellationToken) is not null;

    private bool IsLive(NodeAddress partner) => node.Table.Find(partner) is { IsLive: true };

    private bool HasPendingClaim(NodeAddress partner) =>
        node.Table.TryFind(partner.Name, out MemberRecord? record) && record.Claim?.Pending is not null;

    /// <summary>Tells the neighbours that a batch is ready. It is named by the digest of the node that offered it first.</summary>
    private void Offer(uint batch)
    {
        Storm.NoteOffer();
        mailbox.Ignore(batch);
        foreach (Member neighbour in neighbours.For(node.Local.Name))
        {
            pinger.SendOffer(neighbour, batch);
        }
    }
}
