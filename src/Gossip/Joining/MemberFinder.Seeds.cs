using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Joining;

/// <content>
/// Looks for seeds that are no members, for some minutes after a member was lost. A restarted seed may know no address but its own, so the others have to
/// find it. The same goes for the start of an instance with sessions: those that start together can form separate groups before a name lists them all.
/// The seeds of joins count only after a loss. Without a label or a key, their members are asked by name, because a node of another
/// cluster may have the address by now.
/// Looks overlap, because a silent address must not delay the next one.
/// </content>
internal sealed partial class MemberFinder
{
    /// <summary>About this many members look in each second, however large the cluster is.</summary>
    private const int LookingMembers = 3;

    private const int MostLooksUnderWay = 32;
    private const long Never = long.MinValue;

    /// <summary>After this, only healing tries the seeds.</summary>
    private static readonly TimeSpan s_lookingForLost = TimeSpan.FromMinutes(5);

    /// <summary>Twice as long as an instance with sessions waits for its seeds, so that those which have started alone meet soon.</summary>
    private static readonly TimeSpan s_lookingAtStart = TimeSpan.FromSeconds(30);

    /// <summary>The <see cref="LastReason"/> after which all seeds were found to be members.</summary>
    private long _settledReason = Never;

    /// <summary>When <see cref="LookForSeeds"/> was called.</summary>
    private long _asked = Never;

    /// <summary>When the last reason to look arose.</summary>
    private long LastReason => Math.Max(status.LastLoss ?? Never, Volatile.Read(ref _asked));

    private bool IsHurried => IsSearching && IsWithin(s_lookingAtStart, Volatile.Read(ref _asked));

    private bool MayMissSeed => node.Options.HealInterval > s_lookInterval && HasOpenReason && (seeds.IsSearchWanted || MissesSeedOfJoin);

    private bool HasOpenReason => LastReason != _settledReason && IsWithin(s_lookingForLost, LastReason);

    private bool HasLostMember => IsWithin(s_lookingForLost, status.LastLoss ?? Never);

    private bool MissesSeedOfJoin => HasLostMember && (seeds.FindMissingMembers().Any() || seeds.FindUnknownOfJoins().Any());

    /// <inheritdoc cref="IMessengerNode.LookForSeeds"/>
    public void LookForSeeds()
    {
        Volatile.Write(ref _asked, node.Time.GetTimestamp());
        status.SeedsWanted.Set();
    }

    private bool IsWithin(TimeSpan time, long since) => since != Never && node.Time.GetElapsedTime(since) < time;

    private async Task WatchSeedsAsync(CancellationToken cancellationToken)
    {
        var looks = new TaskSet();
        try
        {
            while (!node.Local.IsLeaving)
            {
                if (!IsHurried && !MayMissSeed)
                {
                    await status.SeedsWanted.WaitAsync(cancellationToken);
                    continue;
                }

                await node.Time.DelayAsync(IsHurried ? s_lookInterval / 2 : s_lookInterval, cancellationToken);
                bool mayLook = (IsHurried || MayMissSeed) && !node.Local.IsLeaving && looks.Running < MostLooksUnderWay;
                if (mayLook && _random.Next(node.Table.Snapshot.Count) < LookingMembers)
                {
                    looks.Add(LookAsync(cancellationToken));
                }
            }
        }
        catch (Exception exception)
        {
            if (!cancellationToken.IsCancellationRequested)
            {
                node.Diagnostics.PartFailed("looking for seeds", exception);
            }
        }

        // Looks end only by success or cancellation, and WhenAny does not throw for the latter.
        await Task.WhenAny([looks.WhenAllAsync()]);
    }

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        (long reason, bool wasHurried) = (LastReason, IsHurried);
        string[] unknown = await seeds.FindUnknownAsync(cancellationToken);
        Member[] missing = [];
        if (HasLostMember)
        {
            unknown = [.. unknown.Union(seeds.FindUnknownOfJoins(), StringComparer.Ordinal)];
            missing = [.. seeds.FindMissingMembers()];
        }

        _random.Shuffle(unknown);
        _random.Shuffle(missing);
        bool[] areMissing = await Task.WhenAll(
        [
            .. unknown.Take(AskedConcurrently).Select(seed => LookAtAsync(seed, cancellationToken)),
            .. missing.Take(AskedConcurrently).Select(member => LookForAsync(member, cancellationToken)),
        ]);
        if (!wasHurried && unknown.Length <= AskedConcurrently && !areMissing.Contains(true))
        {
            _settledReason = reason;
        }
    }

    /// <summary>Joins through a member again if it answers to its name. A failure is expected, and is left to healing to report.</summary>
    /// <returns>Whether the member is still missing.</returns>
    private async Task<bool> LookForAsync(Member member, CancellationToken cancellationToken)
    {
        if (await joiner.AnswersAsync(AbsentMember.Of(member), cancellationToken))
        {
            await joiner.TryMemberAsync(member.ListedAddress, join: true, cancellationToken);
        }

        return seeds.FindMissingMembers().Contains(member);
    }

    /// <summary>Tries one address of a seed. A failure is expected, and is left to the search and to healing to report.</summary>
    /// <returns>Whether the seed may lead to a node that is no member.</returns>
    private async Task<bool> LookAtAsync(string seed, CancellationToken cancellationToken)
    {
        try
        {
            NodeAddress[] addresses = [.. await joiner.ResolveAsync(seed, cancellationToken)];
            MemberSnapshot before = node.Table.Snapshot;
            NodeAddress[] strangers = Array.FindAll(addresses, address => !before.TryFind(address.EndPoint, out _) && !joiner.IsOwn(address));
            if (strangers.Length == 0)
            {
                return addresses.Length == 0;
            }

            NodeAddress chosen = strangers[_random.Next(strangers.Length)];
            string[] missed = [.. absent.FindLost(before).Select(member => member.Address.Name)];
            if (await joiner.TryMemberAsync(chosen, join: true, cancellationToken) is null)
            {
                TellOfStrangers(chosen, before, missed);
            }
        }
        catch (Exception exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            node.Diagnostics.TellUnexpected("looking for a seed", exception);
        }

        return true;
    }
}
