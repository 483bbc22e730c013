using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Detection.Checks;

/// <summary>
/// Decides which suspect is pinged next. Each is due once in a round, but a partition brings more of them than the work budget can ping
/// in that time. Then those that were silent least often go first, and among them the one whose verdict is nearest. This type has no
/// clock: its user passes timestamps.
/// </summary>
/// <param name="time">Only for calculating with timestamps.</param>
/// <param name="suspicionOf">Returns the present suspicion of a member, if there is one.</param>
internal sealed class SuspectQueue(TimeProvider time, Func<string, Suspicion?> suspicionOf)
{
    private readonly Dictionary<string, Suspect> _all = new(StringComparer.Ordinal);

    /// <summary>The suspects whose round is not over, in the order in which it began.</summary>
    private readonly Queue<Suspect> _resting = [];

    /// <summary>The suspects whose round is over, the most urgent first.</summary>
    private readonly SortedSet<Suspect> _due = new(Comparer<Suspect>.Create(CompareUrgency));

    /// <summary>When the next suspect is due; <see langword="null"/> if there is none.</summary>
    public long? NextDue => _due.Count > 0 ? _due.Min!.Due : _resting.FirstOrDefault()?.Due;

    /// <summary>Adds a suspect, which is first due after a round. For a known one, only the time of its verdict changes.</summary>
    public void Add(string name, TimeSpan round, long verdict, long now)
    {
        if (!_all.TryGetValue(name, out Suspect? suspect))
        {
            suspect = new Suspect(name, round) { Verdict = verdict };
            _all.Add(name, suspect);
            Rest(suspect, now);
            return;
        }

        bool isDue = _due.Remove(suspect);
        suspect.Verdict = verdict;
        if (isDue)
        {
            _due.Add(suspect);
        }
    }

    /// <summary>Returns the suspect to ping next, if one is due. Members that are suspect no longer leave the queue here.</summary>
    public Suspect? FindNext(long now)
    {
        while (_resting.TryPeek(out Suspect? first) && first.Due <= now)
        {
            _due.Add(_resting.Dequeue());
        }

        while (_due.Min is { } suspect)
        {
            Suspicion? suspicion = suspicionOf(suspect.Name);
            if (suspicion is not null && suspicion != suspect.Asked)
            {
                return suspect;
            }

            _due.Remove(suspect);
            if (suspicion is null)
            {
                _all.Remove(suspect.Name);
            }
            else
            {
                Rest(suspect, now);
            }
        }

        return null;
    }

    /// <summary>Notes that the suspect from <see cref="FindNext"/> is being asked. It is not asked twice about one suspicion.</summary>
    public void NoteQuestion(Suspect suspect, Suspicion suspicion, long now)
    {
        _due.Remove(suspect);
        suspect.Asked = suspicion;
        Rest(suspect, now);
    }

    /// <summary>Notes that a suspect has not sent its state, so that it is asked again.</summary>
    public void NoteSilence(Suspect suspect, Suspicion suspicion)
    {
        if (suspect.Asked != suspicion)
        {
            return;
        }

        bool isDue = _due.Remove(suspect);
        suspect.Asked = null;
        suspect.Silences++;
        if (isDue)
        {
            _due.Add(suspect);
        }
    }

    private static int CompareUrgency(Suspect one, Suspect other)
    {
        int order = (one.Silences, one.Verdict).CompareTo((other.Silences, other.Verdict));
        return order != 0 ? order : string.CompareOrdinal(one.Name, other.Name);
    }

    private void Rest(Suspect suspect, long now)
    {
        suspect.Due = time.After(now, suspect.Round);
        _resting.Enqueue(suspect);
    }
}

/// <summary>A member in the <see cref="SuspectQueue"/>. Only the queue changes it.</summary>
internal sealed class Suspect(string name, TimeSpan round)
{
    public string Name => name;

    /// <summary>The time between two pings, while the budget lasts.</summary>
    public TimeSpan Round => round;

    public long Due { get; set; }

    /// <summary>When its suspicion expires.</summary>
    public long Verdict { get; set; }

    /// <summary>The suspicion about which the member is being asked, or has sent its state.</summary>
    public Suspicion? Asked { get; set; }

    /// <summary>How often it was asked in vain.</summary>
    public int Silences { get; set; }
}
