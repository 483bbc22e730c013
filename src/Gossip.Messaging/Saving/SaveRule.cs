namespace Gossip.Messaging.Saving;

/// <summary>
/// Decides what one instance does to save a map. It has no clock, lock or I/O: <see cref="MapSaver"/> takes each step, and reports the
/// result.
/// </summary>
/// <remarks>
/// When no instance goes on serving, each opens a journal. Once the others heed it, one instance for each folder writes the snapshot. From
/// then on the save is whole, in whatever order they are killed. It is given up only for a successor that serves, or for another save that
/// is complete.
/// </remarks>
internal sealed class SaveRule
{
    public SavePhase Phase { get; private set; }

    /// <summary>The id of this instance's journal; 0 if it has none.</summary>
    public ulong Journal { get; private set; }

    /// <inheritdoc cref="SaveStatus.Group" path="/summary"/>
    public ulong[] Group { get; private set; } = [];

    /// <summary>Whether a snapshot that names this instance's journal is in the folder.</summary>
    public bool IsSaved => Phase == SavePhase.Saved;

    public static SaveStep Next(SavePhase phase, SaveFacts facts)
    {
        bool hasJournal = phase is SavePhase.Journaling or SavePhase.Writing or SavePhase.Saved;
        if (facts.Has(SaveFacts.HasSuccessor) || facts.Has(SaveFacts.SparesSave))
        {
            return hasJournal ? SaveStep.Withdraw : Ending(facts, SaveStep.End);
        }

        // An instance that may not serve could not save again, and the others may have completed the save without it.
        if (hasJournal && facts.Has(SaveFacts.IsBroken | SaveFacts.MayServe))
        {
            return SaveStep.Withdraw;
        }

        if (phase != SavePhase.Writing && facts.Has(SaveFacts.IsEnding | SaveFacts.MayServe | SaveFacts.StaysEmpty))
        {
            return SaveStep.ClearAndEnd;
        }

        return phase switch
        {
            SavePhase.Idle when facts.Has(SaveFacts.IsEnding | SaveFacts.OtherHasSavedHere) => SaveStep.End,
            SavePhase.Idle when facts.Has(SaveFacts.MayServe) => SaveStep.OpenJournal,
            SavePhase.Failed when facts.Has(SaveFacts.IsEnding | SaveFacts.OtherHasSaved) => SaveStep.End,
            SavePhase.Failed when facts.Has(SaveFacts.MayServe | SaveFacts.MayTryAgain) => SaveStep.OpenJournal,
            SavePhase.Journaling when facts.Has(SaveFacts.IsEnding | SaveFacts.OtherHasSavedHere) => SaveStep.End,
            SavePhase.Journaling when facts.Has(SaveFacts.MayServe | SaveFacts.IsHeeded | SaveFacts.HasTurn) => SaveStep.WriteSnapshot,
            SavePhase.Saved when facts.Has(SaveFacts.WriterIsSavingElsewhere) => SaveStep.Wait,
            SavePhase.Saved when facts.Has(SaveFacts.WriterHasSavedElsewhere) => Ending(facts, SaveStep.WithdrawAndEnd),
            SavePhase.Saved => Ending(facts, SaveStep.End),
            _ => SaveStep.Wait,
        };
    }

    /// <summary>This instance has created a journal.</summary>
    public void Opened(ulong journal) => MoveTo(SavePhase.Journaling, journal, []);

    /// <summary>This instance, or another that has told it so, begins a snapshot. The first one that names this journal counts.</summary>
    public void Began(ulong[] group)
    {
        if (Phase == SavePhase.Journaling && group.Contains(Journal))
        {
            MoveTo(SavePhase.Writing, Journal, group);
        }
    }

    /// <summary>A snapshot is in the folder.</summary>
    public void Placed(ulong[] group)
    {
        if (Phase == SavePhase.Writing && Group.SequenceEqual(group))
        {
            MoveTo(SavePhase.Saved, Journal, Group);
        }
    }

    /// <summary>No snapshot that could be loaded names this instance's journal any more.</summary>
    public void Withdrew() => MoveTo(SavePhase.Idle, journal: 0, []);

    /// <summary>Like <see cref="Withdrew"/>, because the journal could not be created, or the snapshot could not be written.</summary>
    public void Failed() => MoveTo(SavePhase.Failed, journal: 0, []);

    private static SaveStep Ending(SaveFacts facts, SaveStep step) => facts.Has(SaveFacts.IsEnding) ? step : SaveStep.Wait;

    private void MoveTo(SavePhase phase, ulong journal, ulong[] group)
    {
        Phase = phase;
        Journal = journal;
        Group = group;
    }
}

/// <summary>How far an instance is with saving.</summary>
internal enum SavePhase
{
    /// <summary>It has no journal.</summary>
    Idle,

    /// <summary>It has no journal, because its last attempt has failed.</summary>
    Failed,

    /// <summary>Its writes go to its journal. It knows of no snapshot that names that.</summary>
    Journaling,

    /// <summary>It or another instance writes a snapshot that names its journal.</summary>
    Writing,

    /// <summary>That snapshot is in the folder.</summary>
    Saved,
}

/// <summary>What a <see cref="SaveRule"/> asks for.</summary>
internal enum SaveStep
{
    Wait,
    OpenJournal,
    WriteSnapshot,

    /// <summary>Deletes the journal, so that no snapshot which names it can be loaded.</summary>
    Withdraw,

    /// <summary>Leaves the folder as it is.</summary>
    End,

    /// <summary>Leaves the saving to an instance with another folder, whose next writes this save would lack.</summary>
    WithdrawAndEnd,

    /// <summary>An empty map needs no file.</summary>
    ClearAndEnd,
}

/// <summary>What a <see cref="SaveRule"/> decides by.</summary>
[Flags]
internal enum SaveFacts
{
    None = 0,

    /// <summary>The rule for silence lets this instance serve, and it has looked into the folder.</summary>
    MayServe = 1,

    /// <summary>
    /// This instance is not stopping, or another is not that serves. One that has yet to look into its folder does not count.
    /// </summary>
    HasSuccessor = 1 << 1,

    /// <summary>It leaves the save to others: see <see cref="CustodyState.Aside"/> and <see cref="CustodyState.Sparing"/>.</summary>
    SparesSave = 1 << 2,

    /// <summary>It writes no more, and only the save holds up its stop.</summary>
    IsEnding = 1 << 3,

    /// <summary>The map is empty, and no other instance can write to it.</summary>
    StaysEmpty = 1 << 4,

    /// <summary>Its journal is confirmed like a write. So each other instance waits for it with its writes, or may not serve.</summary>
    IsHeeded = 1 << 5,

    /// <summary>No other instance writes the snapshot of this folder.</summary>
    HasTurn = 1 << 6,

    /// <summary>A file of its save is gone or replaced, the snapshot's writer is lost, or the journal is too long.</summary>
    IsBroken = 1 << 7,

    /// <summary>The pause after a failure is over, and no other instance saves to this folder.</summary>
    MayTryAgain = 1 << 8,

    /// <summary>Another instance has a complete save.</summary>
    OtherHasSaved = 1 << 9,

    /// <summary>That is in this folder.</summary>
    OtherHasSavedHere = 1 << 10,

    /// <summary>Another instance still writes, and its save in another folder is under way.</summary>
    WriterIsSavingElsewhere = 1 << 11,

    /// <summary>Another instance still writes, and its save in another folder is complete.</summary>
    WriterHasSavedElsewhere = 1 << 12,
}

internal static class SaveFactsExtensions
{
    public static bool Has(this SaveFacts facts, SaveFacts all) => (facts & all) == all;

    public static SaveFacts If(this SaveFacts fact, bool holds) => holds ? fact : SaveFacts.None;
}
