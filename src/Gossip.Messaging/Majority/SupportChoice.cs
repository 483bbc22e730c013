namespace Gossip.Messaging.Majority;

/// <summary>
/// Chooses the instances that this one backs. Each has to confirm the writes of the others, so all must reach each other. If two lose each other while a
/// third reaches both, the third decides which one goes on. [BackNoRivals]
/// </summary>
internal static class SupportChoice
{
    /// <param name="voters">The other instances.</param>
    /// <param name="isEligible">Whether one can be backed.</param>
    /// <param name="backsAll">Whether all are backed that are eligible.</param>
    public static void Choose(List<Voter> voters, Func<Voter, bool> isEligible, bool backsAll)
    {
        if (IsSettled(voters, isEligible, backsAll))
        {
            return;
        }

        List<Voter> chosen = [];
        foreach (Voter voter in voters.Where(isEligible)
            .OrderBy(voter => voter.Seen.IsUnsteady)
            .ThenByDescending(voter => voter.IsBacked)
            .ThenByDescending(voter => voter.Said.Others.Values.Count(other => other.Regard.HasFlag(Regard.Reached)))
            .ThenBy(voter => voter.Seen.IsLate)
            .ThenBy(voter => (voter.Said.Birth, voter.Instance)))
        {
            if (backsAll || chosen.TrueForAll(other => Agree(voter, other)))
            {
                chosen.Add(voter);
            }
        }

        voters.ForEach(voter => voter.Back(chosen.Contains(voter)));
    }

    /// <summary>Whether the last choice still holds, as it does at nearly every beat.</summary>
    private static bool IsSettled(List<Voter> voters, Func<Voter, bool> isEligible, bool backsAll)
    {
        foreach (Voter voter in voters)
        {
            bool hasRival = !backsAll && voter.IsBacked && !AgreesWithBacked(voter, voters);
            if (hasRival || voter.IsBacked != isEligible(voter))
            {
                return false;
            }
        }

        return true;
    }

    private static bool AgreesWithBacked(Voter voter, List<Voter> voters)
    {
        foreach (Voter other in voters)
        {
            if (other.IsBacked && !Agree(voter, other))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Two that are backed disagree only if both say so. An instance that has just been lost says nothing.</summary>
    private static bool Agree(Voter one, Voter other) =>
        one == other || (one.IsBacked && other.IsBacked ? Reaches(one, other) || Reaches(other, one) : Reaches(one, other) && Reaches(other, one));

    private static bool Reaches(Voter one, Voter other) => one.Said.Has(other.Instance, Regard.Reached);
}
