namespace Gossip.UserMessages.Broadcasts;

/// <summary>The broadcasts of one offer of a <see cref="Feed"/>, until the member lacks none of them.</summary>
internal sealed class FeedBatch(ulong token, long start, List<KeptBroadcast> broadcasts)
{
    public ulong Token => token;

    public long Start => start;

    public List<KeptBroadcast> Broadcasts => broadcasts;

    /// <summary>A bit for each broadcast that the next push should take.</summary>
    public ulong Wanted { get; set; }

    /// <summary>The end of the <see cref="ReplacementLog"/> when the member last asked for broadcasts.</summary>
    public long Asked { get; set; }

    /// <summary>The broadcasts take turns, so that one that never arrives does not hold up the others.</summary>
    public int FirstToPush { get; set; }

    public int FewestLacking { get; set; } = int.MaxValue;

    /// <summary>The length of the last push.</summary>
    public int Bytes { get; set; }

    public bool IsUnanswered { get; set; }

    public TimeSpan Pushed { get; set; }

    public TimeSpan Offered { get; set; }

    /// <summary>When the batch began, or the member last took a part of it.</summary>
    public TimeSpan Progressed { get; set; }

    public TimeSpan Due { get; set; }

    /// <returns>The bits of the broadcasts that the member still needs.</returns>
    public ulong Confirm(ulong lacking)
    {
        ulong needed = 0;
        for (int i = 0; i < broadcasts.Count; i++)
        {
            if ((lacking & (1UL << i)) == 0)
            {
                broadcasts[i].IsConfirmed = true;
            }
            else if (!broadcasts[i].IsWithdrawn)
            {
                needed |= 1UL << i;
            }
        }

        return needed;
    }

    /// <summary>Whether it is known of each wanted broadcast that no newer one has replaced it.</summary>
    public bool IsCleared(ReplacementLog replacements)
    {
        bool isCleared = true;
        for (int i = 0; i < broadcasts.Count; i++)
        {
            isCleared &= (Wanted & (1UL << i)) == 0 || replacements.IsCleared(broadcasts[i], Asked);
        }

        return isCleared;
    }
}
