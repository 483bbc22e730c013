using Gossip.Wiring;


namespace Gossip.Messaging.Links;

/// <content>Ends the wait of a start for members that it cannot reach.</content>
internal sealed partial class Mesh
{
    private static readonly TimeSpan TimeToAnswer = PeerLink.BetweenBeats / 2;

    /// <summary>A node that reaches no member doubts itself, so its membership can take minutes to declare them all failed.</summary>
    private void CheckSilentMembers()
    {
        if (!IsOpen || !IsStarting())
        {
            return;
        }

        foreach (Member member in FindOthers(neighbour => neighbour is { HasNoMessenger: false, Link: null }))
        {
            MemberLinkState neighbour = _neighbours[member.Name];
            context.Errands.Start("checking a silent member", stopping => CheckSilentAsync(member, neighbour, stopping));
        }
    }

    private async Task CheckSilentAsync(Member member, MemberLinkState neighbour, CancellationToken stopping)
    {
        try
        {
            Task<bool> isReached = context.Node.IsReachedAsync(member, TimeToAnswer, stopping);
            Task<Knock> knock = context.Node.KnockAsync(member, TimeToAnswer, stopping);
            await Task.WhenAll(isReached, knock);
            if (await isReached || await knock == Knock.Answered || neighbour.Link is not null)
            {
                neighbour.Hear();
            }
            else
            {
                neighbour.NoteMissedProbe(context.Time.GetTimestamp());
            }
        }
        catch (ObjectDisposedException)
        {
            return; // the cluster has ended
        }
    }

    private void GiveUpUnmet()
    {
        if (context.HasNodeEnded)
        {
            return;
        }

        string[] failed = [.. _unmet.Where(member => IsGone(member.Key, member.Value)).Select(member => member.Key)];
        string[] silent =
        [
            .. _neighbours
                .Where(other => other.Value is { HasLeft: false, FailedSince: { } since } && IsStarting() && IsGone(other.Key, since))
                .Select(other => other.Key),
        ];
        if (failed.Concat(silent).Intersect(FindUnmet()).ToList() is [_, ..] needed && IsStarting())
        {
            TellGoneOn(needed);
        }

        lock (_gate)
        {
            Array.ForEach(failed, name => _unmet.Remove(name));
            Array.ForEach(silent, name => _neighbours[name].IsGivenUp = true);
        }

        peers.Changes.Announce();
    }

    /// <summary>
    /// A member that has left before its first link, and is no longer listed, is like one that has stopped before this start. Each map
    /// loads its snapshot, or reports the loss.
    /// </summary>
    private void TellGoneOn(List<string> without)
    {
        bool hasRegistry = context.Options.Registry is not null;
        List<string> stopped = without.FindAll(name => hasRegistry && HasLeft(name) && peers.FindLatest(name) is null);
        stopped.ForEach(name => context.QuorumLog.GivesUp(name, Contact.GiveUpTime / TimeSpan.TicksPerSecond));
        context.TellGoneOn("what this instance shares", [.. without.Except(stopped)]);
    }

    private bool IsGone(string name, long failed) =>
        context.Time.GetElapsedTime(failed).Ticks >= Contact.GiveUpTime && context.Options.Registry?.MayBeRunning(name) != true;
}
