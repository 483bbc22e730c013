using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>
/// Judges the copies when the faults are over, and no write is under way. An exception can excuse the loss of a write. None excuses copies
/// that stay different, or a write that has survived the fault and is undone afterwards.
/// </summary>
internal sealed class Recovery(Judge judge)
{
    /// <summary>Says what is wrong with the answers of all instances for a key; <see langword="null"/> if nothing is.</summary>
    public string? FindFault(Key key, IReadOnlyDictionary<Instance, int?> answers)
    {
        if (answers.Values.Distinct().ToList() is not [var value])
        {
            return $"At rest, {key.Name} is {string.Join(", ", answers.Select(answer => $"{Show(answer.Value)} on {answer.Key}"))}.";
        }

        Write? kept = FindKept(key, answers);
        if (kept is null || key.Allows(value, kept))
        {
            return null;
        }

        return judge.FindRivals(kept, value is { } number ? key.WriteOf(number) : null).Any()
            ? null
            : $"At rest, all answer {Show(value)}, although {answers.Keys.First(kept.IsAt)} has had {kept}.";
    }

    /// <summary>Returns the latest write that one of the instances must have.</summary>
    public static Write? FindKept(Key key, IReadOnlyDictionary<Instance, int?> answers) =>
        key.Writes.LastOrDefault(write => answers.Keys.Any(write.IsAt));

    private static string Show(int? value) => value is null ? "nothing" : $"{value}";
}
