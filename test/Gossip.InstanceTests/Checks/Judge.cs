using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>
/// Finds the exception that allows a wrong answer. It verifies the condition by what really happened, not by what the log claims.
/// </summary>
internal sealed class Judge(Site site, Observer observer)
{
    /// <summary>In seconds. A fault that began this long before a signal may not have been noticed.</summary>
    private const double Notice = 1.5;

    /// <summary>In seconds. An undisturbed save is complete by then, with its waits for a lease and for the journals of others.</summary>
    private const double TimeToSave = 3;

    /// <summary>In seconds. By then the registry has shown that an instance runs whose end a firewall has feigned.</summary>
    private const double TimeToRefute = 15;

    /// <summary>In seconds. An instance that starts empty has read the registry's record of earlier entries by then.</summary>
    private const double TimeToReport = 0.25;

    /// <summary>In seconds. A division begins at most this long after a forged reset.</summary>
    private const double TimeToTakeForEnded = 5;

    /// <summary>In seconds. The longest round trip, and the difference between two clocks.</summary>
    private const double TimeToWrite = 0.06;

    private double Now => site.Clock.Now;

    /// <param name="reader">The instance that has answered.</param>
    /// <param name="write">The write that it lacks.</param>
    /// <param name="isOld">Whether it has shown an earlier value. Otherwise it has shown no entry.</param>
    public Excuse? FindExcuse(Instance reader, Write write, bool isOld)
    {
        observer.Observe(); // the writer may have begun to serve since the last look
        bool useStore = site.HasStore && reader.HasStore && write.Writer.HasStore;
        Division? apart = FindForgedReset(reader, write) ?? observer.Divisions.FindLast(division =>
            (!useStore || division.Excuse == Excuse.ForgedReset) && Separates(division, reader, write));
        if (apart is not null || site.HasStore)
        {
            return apart?.Excuse;
        }

        if (isOld && site.Layout.Saves == SavePlace.OwnFolder && HasLoadedUnchecked(write))
        {
            return Excuse.UncheckedSave;
        }

        if (!IsGone(write))
        {
            return null;
        }

        // A missing entry is first judged as a stop if one of its holders should have saved, or if it matters where the snapshots are.
        Excuse? ofLoadedSave = observer.Divisions.FindLast(division => HasLeftSave(division, write))?.Excuse;
        bool wereAllKilled = write.Holders.All(holder => holder is { WasKilled: true, Signalled: null });
        bool showsLoadedSave = isOld || (wereAllKilled && site.Layout.Saves != SavePlace.OwnFolder);
        if (showsLoadedSave && ofLoadedSave is not null)
        {
            return ofLoadedSave;
        }

        return site.Instances.Exists(survivor => HasMissed(survivor, write)) ? Excuse.LastCopyEnded
            : isOld && site.Instances.Exists(survivor => HasPassedOn(survivor, write, reader)) ? Excuse.LastCopyEnded
            : isOld ? null
            : FindExcuseForStop(write) ?? (site.Layout.Saves == SavePlace.OwnFolder ? ofLoadedSave : null);
    }

    /// <summary>If two sides write one key at almost the same time, their clocks decide which write is the last.</summary>
    public Excuse? FindExcuseForMerge(Write shown, Write lacking)
    {
        bool areRivals = lacking.Returned - shown.Returned < TimeToWrite && shown.Writer != lacking.Writer && !site.HasStore;
        return areRivals ? observer.Divisions.FindLast(division => Separates(division, shown.Writer, lacking))?.Excuse : null;
    }

    /// <summary>Returns whether nothing could tell an instance of its wrong answer. One that has outlived others knows of them.</summary>
    public bool LeavesNoTrace(WrongAnswer answer) => answer.Excuse switch
    {
        Excuse.LastCopyEnded or Excuse.LongPartition or Excuse.Takeover => false,
        Excuse.ForgedReset => HasOneSideEndedFirst(answer) || HasOtherSideOfResetEnded(answer.Write),
        Excuse.SaveElsewhere when HasOtherSideOfResetEnded(answer.Write) => true,
        _ when answer.IsOld && observer.Of(answer.Reader).Acquaintances.Contains(answer.Write.Writer) => false,
        Excuse.LoneStart when !site.Layout.HasRegistry && HasOneSideEndedFirst(answer) => true,
        Excuse.LoneStart when WasKilledWithin(answer.Reader, seconds: 1) => true,
        _ when !answer.IsOld && WasKilledWithin(answer.Reader, TimeToReport) => true,
        _ => LooksLikeFirstStart(answer.Write, answer.Reader),
    };

    private bool WasKilledWithin(Instance instance, double seconds) =>
        instance.WasKilled && instance.Ended - observer.Of(instance).FirstServed < seconds;

    /// <summary>A forged reset that has divided two instances stays the cause, even if a third starts alone meanwhile.</summary>
    private Division? FindForgedReset(Instance reader, Write write) => observer.Divisions.FindLast(division =>
        division.Excuse == Excuse.ForgedReset && observer.Of(reader).Acquaintances.Contains(write.Writer)
        && Separates(division, reader, write));

    /// <summary>Returns whether a division has kept a write from a reader. It excuses nothing within one side.</summary>
    private bool Separates(Division division, Instance reader, Write write)
    {
        bool isSameSide = observer.Of(reader).Companions.TryGetValue(write.Writer, out double since) && since < write.Returned - Notice;
        isSameSide &= !MayBeBridged(division, reader, write.Writer);
        bool wasLostLater = reader.Started > division.Ended && write.Holders.Any(holder => CouldKeepAfter(division, holder, write));
        return !isSameSide && !wasLostLater && write.Returned <= LastWriteOf(division) && (division.Ended > Now || IsGone(write));
    }

    /// <summary>A newcomer passes writes on between two instances that take each other for crashed. They stay two sides.</summary>
    private bool MayBeBridged(Division division, Instance one, Instance other) =>
        division.Excuse == Excuse.ForgedReset && RanAt(one, division.Began) && RanAt(other, division.Began)
        && observer.Of(one).Companions.GetValueOrDefault(other) > division.Began
        && site.Instances.Exists(newcomer => newcomer.Started > division.Began && newcomer.Serves);

    /// <summary>A former majority that returns while it stops leaves the snapshot of those that have taken over.</summary>
    private bool CouldKeepAfter(Division division, Instance holder, Write write)
    {
        bool returnsToStop = division.Excuse == Excuse.Takeover && holder.Signalled <= division.Ended;
        bool findsSnapshot = site.Log.Exists(line =>
            line.Id == 230 && line.Time >= division.Began && line.Time <= division.Ended && !write.Holders.Contains(line.Instance));
        return observer.Of(holder).LastServed > division.Ended && !(returnsToStop && findsSnapshot);
    }

    /// <summary>Returns whether both sides served, and a save of the side without a write has outlasted the other side.</summary>
    private bool HasLeftSave(Division division, Write write) =>
        division.Excuse != Excuse.Takeover && write.Writer.Started <= division.Ended
        && site.Log.Where(line => line.Id == 230 && line.Time <= division.Ended)
            .GroupBy(line => site.Layout.Saves == SavePlace.OwnFolder ? line.Instance.Machine : null, (_, ofFolder) => ofFolder.Last())
            .Any(save => save.Time >= division.Began && !write.Holders.Contains(save.Instance)
                && site.Log.Find(line => line.Id == 231 && line.Time > save.Time)?.Time > write.Returned);

    /// <summary>Returns until when a write may return that the other side lacks.</summary>
    private double LastWriteOf(Division division) => division.Excuse switch
    {
        // The former majority stops before the rest take over. So it writes nothing more, and answers nothing without their writes.
        Excuse.Takeover => division.Began,
        Excuse.ForgedReset when HasWorkingRegistry(division.Began) && !HasUnknownVoter(division) =>
            Math.Min(division.Ended, division.Began + TimeToRefute),
        _ => division.Ended,
    };

    /// <summary>Returns whether an instance has begun to serve on one side before the registry could show the division.</summary>
    private bool HasUnknownVoter(Division division) => site.Instances.Exists(newcomer =>
        observer.Of(newcomer).FirstServed - division.Began is > -TimeToTakeForEnded and < TimeToRefute
        && site.Instances.Exists(other => other != newcomer && IsUnawareOf(other, newcomer, division)));

    private bool IsUnawareOf(Instance instance, Instance newcomer, Division division) =>
        RanAt(instance, division.Began) && !(newcomer.Ended < division.Began) && !observer.Of(instance).Acquaintances.Contains(newcomer);

    /// <summary>Returns whether the writer or the reader has ended before a meeting or the registry could show the division.</summary>
    private bool HasOneSideEndedFirst(WrongAnswer answer) => observer.Divisions.Where(division => division.Excuse == answer.Excuse)
        .Select(LastWriteOf).Any(limit => answer.Write.Writer.Ended <= limit || answer.Reader.Ended <= limit);

    /// <summary>Returns whether all that a forged reset has parted from a writer ended before anything could show the division.</summary>
    private bool HasOtherSideOfResetEnded(Write write)
    {
        Division? reset = observer.Divisions.FindLast(division => division.Excuse == Excuse.ForgedReset);
        if (reset is null || write.Writer.Started > reset.Began || write.Returned < reset.Began)
        {
            return false;
        }

        Instance[] otherSide = [.. site.Instances.Where(other => RanAt(other, reset.Began) && !write.Holders.Contains(other))];
        return otherSide.Length > 0 && Array.TrueForAll(otherSide, other => other.Ended <= LastWriteOf(reset));
    }

    private static bool RanAt(Instance instance, double time) => instance.Started <= time && !(instance.Ended < time);

    private bool HasWorkingRegistry(double since) =>
        site.Layout.HasRegistry && !site.Machines.Exists(machine => machine.Registry.Failures.Overlaps(since, Now));

    /// <summary>Returns whether nothing that outlasts the instances could tell the next start that there were entries.</summary>
    private bool LooksLikeFirstStart(Write write, Instance reader)
    {
        bool lacksWitness = site.Layout.HasRegistry
            ? write.Holders.Append(reader).Any(holder => holder.Machine.Registry.Failures.Overlaps(holder.Started, holder.Ended ?? Now))
            : site.Layout.Saves is SavePlace.None or SavePlace.OwnFolder;
        return lacksWitness || write.Holders.All(holder => SecondsServed(holder) <= 1.2);
    }

    private double SecondsServed(Instance instance) => observer.Of(instance) is { FirstServed: { } first, LastServed: { } last }
        ? last - first - instance.Pauses.SecondsWithin(first, last)
        : 0;

    public bool IsGone(Write write) => !site.Running.Any(other => other.Serves && write.IsAt(other));

    /// <summary>
    /// Returns whether an instance was out of touch during a write, and has served or saved after all that had the write were gone.
    /// </summary>
    private bool HasMissed(Instance survivor, Write write) =>
        WasOutOfTouch(survivor, write)
        && write.Holders.All(holder => observer.Of(holder).FirstServed is null || IsExiting(holder)
            || (holder.Ended is { } end && (end <= observer.Of(survivor).LastServed || HasSaved(survivor, end))));

    /// <summary>
    /// Returns whether an instance was out of touch during a write, outlived all that had it, and left its copy to a newcomer. That one
    /// must have had no snapshot with the write in its folder.
    /// </summary>
    private bool HasPassedOn(Instance survivor, Write write, Instance reader)
    {
        double end = survivor.Ended ?? Now;
        bool hasNoService = survivor.HasEnded || IsExiting(survivor) || observer.Of(survivor).FirstServed is null;
        if (!hasNoService || !WasOutOfTouch(survivor, write) || !write.Holders.All(holder => holder.Ended < end))
        {
            return false;
        }

        List<Instance> savers = [.. write.Holders.Where(holder => HasSaved(holder, holder.Started))];
        return site.Instances
            .Where(heir => heir != survivor && RanAt(heir, end) && !(observer.Of(heir).FirstServed < end))
            .Where(heir => heir == reader || observer.Of(heir).FirstServed is not null || !heir.HasEnded)
            .Any(heir => savers.TrueForAll(saver => site.Layout.Saves == SavePlace.OwnFolder && saver.Machine != heir.Machine));
    }

    private bool WasOutOfTouch(Instance instance, Write write) =>
        !write.Holders.Contains(instance) && observer.Of(instance).Separations.Overlaps(write.Returned - 3, write.Returned);

    /// <summary>Returns whether an instance has answered its last request. Its goodbye arrives a moment before its process ends.</summary>
    private static bool IsExiting(Instance instance) => instance is { HasEnded: false, Signalled: not null, Server.IsOpen: false };

    private bool HasLoadedUnchecked(Write write) => site.Log.Exists(line => line.Id == 231 && line.Time > write.Returned)
        && !HasWorkingRegistry(since: 0);

    private Excuse? FindExcuseForStop(Write write)
    {
        if (site.Layout.Saves == SavePlace.None)
        {
            return Excuse.NoFolder;
        }

        // Of those that were last in charge in the same instant, the one that was told to stop later, or never, comes last.
        Instance last = write.Holders.MaxBy(holder => (observer.Of(holder).LastInCharge ?? -1, holder.Signalled ?? double.MaxValue))!;
        double? lastInCharge = observer.Of(last).LastInCharge;
        last = last.Signalled is null ? FindSurvivor(last, write) ?? last : last;
        if (last.Signalled is not { } stop)
        {
            return last.WasKilled ? Excuse.CrashOfAll : null;
        }

        List<Instance> successors = site.Instances.FindAll(other => other.Started > last.Started && observer.Of(other).LastInCharge is null
            && observer.Of(other).Takeovers.Exists(time => time > stop));
        if (successors.Where(other => !HasSaved(other, stop)).Select(FindObstacle).FirstOrDefault(reason =>
            reason is not null) is { } reason)
        {
            return reason == Excuse.KilledWhileSaving ? Excuse.CrashOfAll : reason;
        }

        if (site.Log.FindLast(line => line.Id == 230 && line.Time >= stop && write.Holders.Contains(line.Instance)) is { } save)
        {
            // The save may rightly have been given up, if a successor served between it and the write, or until it was killed.
            bool hadSuccessor = site.Instances.Exists(other =>
                observer.Of(other).LastInCharge is { } time && time > save.Time
                && (time < write.Returned || other.WasKilled));
            if (FindExcuseForStart(save) is var excuse && (excuse is not null || !hadSuccessor))
            {
                return excuse;
            }
        }

        // One that has ended while another was in charge had no reason to save.
        List<Instance> bound =
            [.. write.Holders.Where(holder => observer.Of(holder) is { ServedAtSignal: true } history && history.LastOpen >= stop)];
        bound.RemoveAll(holder => holder.Ended < lastInCharge);
        List<Excuse?> reasons = bound.ConvertAll(FindObstacle);
        if (bound.Count == 0)
        {
            return HadFault(last) ? Excuse.NoMajorityAtStop : null;
        }

        return reasons.Contains(null) ? null : reasons[0];
    }

    /// <summary>Returns an instance that had served, and still took requests after a kill. Its graceful stop is no crash of all.</summary>
    private Instance? FindSurvivor(Instance killed, Write write) => write.Holders
        .Where(holder => holder is { Signalled: not null, WasKilled: false } && observer.Of(holder).FirstServed is not null)
        .Where(holder => holder.Signalled >= killed.Ended || observer.Of(holder).LastOpen > killed.Ended + Notice)
        .MaxBy(holder => holder.Signalled);

    /// <summary>Returns whether anything but starts and graceful stops may have kept an instance from serving.</summary>
    private bool HadFault(Instance instance)
    {
        double from = instance.Started - Observer.TimeToConfirmEnd, end = instance.Ended ?? Now;
        return WasAnySeparated(from, end)
            || site.Instances.Exists(other => other.WasKilled && other.Ended >= from && other.Ended <= end && MayHaveHeldUp(other, instance))
            || instance.Machine.Registry.Failures.Overlaps(from, end)
            || instance.Machine.Folder.Failures.Overlaps(from, end);
    }

    /// <summary>A kill that an instance has seen while it served costs it no more than a moment.</summary>
    private bool MayHaveHeldUp(Instance killed, Instance instance) =>
        observer.MayLookLost(killed) || killed.Ended > instance.Signalled - Notice || !(observer.Of(instance).FirstServed < killed.Ended);

    /// <summary>A fault of a machine without an instance separates none.</summary>
    private bool WasAnySeparated(double from, double to) =>
        site.Instances.Exists(other => !(other.Ended < from) && observer.Of(other).Separations.Overlaps(from, to));

    private bool HasSaved(Instance instance, double since) =>
        site.Log.Exists(line => line.Id == 230 && line.Instance == instance && line.Time >= since);

    /// <summary>Returns what has kept an instance from saving that served when it was told to stop.</summary>
    private Excuse? FindObstacle(Instance instance)
    {
        double end = instance.Ended ?? Now;
        IEnumerable<double> interruptions = site.Instances.Where(other => other.Ended < end && observer.MayLookLost(other))
            .Select(lost => lost.Ended!.Value)
            .Concat(site.Interruptions.Where(time => WasAnySeparated(time, end)));
        return instance.WasKilled && !HadTimeToSave(instance, end) ? Excuse.KilledWhileSaving
            : instance.Machine.Folder.Failures.Overlaps(end - 1, end) ? Excuse.FolderFailed
            : interruptions.Any(time => time >= instance.Signalled - Notice && time <= end) ? Excuse.NoMajorityAtStop
            : EndedBehind(instance) && (IsDividedAtSignal(instance) || StillCountsLostMachine(instance)) ? Excuse.NoMajorityAtStop
            : null;
    }

    /// <summary>Returns whether an instance has had no majority at the end of its stop, and has said that it does not save.</summary>
    private bool EndedBehind(Instance instance) =>
        observer.Of(instance).LastCurrent < (instance.Ended ?? Now) - Notice
        && site.Log.Exists(line => line.Id is 204 or 260 && line.Instance == instance);

    private bool IsDividedAtSignal(Instance instance) =>
        instance.Signalled is { } stop && observer.Of(instance).Separations.Overlaps(stop, stop);

    /// <summary>Returns whether an instance that stops could not yet give up another whose end it had not seen.</summary>
    private bool StillCountsLostMachine(Instance instance) =>
        instance.Signalled is { } stop
        && site.Instances.Exists(other => other.Ended is { } end && end <= stop && IsUnseenBy(instance, other, end)
            && stop - end - instance.Machine.Registry.Failures.SecondsWithin(end, stop) < Observer.TimeToConfirmEnd);

    private bool IsUnseenBy(Instance instance, Instance ended, double end)
    {
        HashSet<Instance> apart = observer.Of(ended).EndedApartFrom;
        if (end <= instance.Started)
        {
            // A newcomer counts those that its elders count.
            return apart.Any(elder => RanAt(elder, instance.Started));
        }

        bool wasSeparated = ended.WasKilled && observer.Of(instance).Separations.Overlaps(end - 1, end);
        return wasSeparated || apart.Contains(instance) || observer.MayLookLost(ended);
    }

    /// <summary>Returns whether all instances had been stopping for a while before a kill, and nothing had got in their way.</summary>
    private bool HadTimeToSave(Instance killed, double end)
    {
        double from = end - TimeToSave;
        return killed.Signalled < from && site.Instances.Where(other => other.Started < end && !(other.Ended < from)).All(other =>
            !(observer.Of(other).LastInCharge > from) && !(other.Signalled > from) && !(other.WasKilled && other.Ended < end)
            && !other.Machine.Folder.Failures.Overlaps(from, end));
    }

    /// <summary>Returns why a save that was complete has not been loaded.</summary>
    private Excuse? FindExcuseForStart(LogLine save)
    {
        Instance? next = site.Instances.Where(other => observer.Of(other).FirstServed > save.Time)
            .MinBy(other => observer.Of(other).FirstServed);
        if (next is null)
        {
            return null;
        }

        if (next.Machine.Folder.Failures.SecondsWithin(next.Started, observer.Of(next).FirstServed!.Value) >= 14)
        {
            return Excuse.FolderFailed;
        }

        // Of several saves, the latest is that of an instance which has outdated the others, or else of the one that ended last.
        Instance lastSaver = site.Log.Where(line => line.Id == 230 && line.Time <= save.Time && !observer.IsWithdrawn(line))
            .Select(line => line.Instance)
            .MaxBy(other => (observer.Of(other).Takeovers.FindLast(time => time > save.Time), other.Ended ?? Now)) ?? next;
        bool isOutdated = next.Machine != lastSaver.Machine || site.Instances.Exists(other =>
            other.Started >= save.Time && other.Started < next.Started && other.Machine != lastSaver.Machine
                && observer.Of(other).Takeovers.Exists(time => time < observer.Of(next).FirstServed));
        return site.Layout.Saves == SavePlace.OwnFolder && (isOutdated || WasPassed(lastSaver)) ? Excuse.SaveElsewhere : null;
    }

    /// <summary>Returns whether another has kept a save, and has begun an epoch that a stopping instance could not learn.</summary>
    private bool WasPassed(Instance saver) => site.Log.Exists(line =>
        line.Id == 230 && line.Instance.Machine != saver.Machine && !observer.IsWithdrawn(line)
        && observer.Of(line.Instance).Takeovers.Exists(time => time > saver.Signalled && time > observer.Of(saver).LastServed
            && (observer.Of(saver).Separations.Overlaps(time - 1, time) || observer.Of(saver).LastOpen < time)));
}

/// <summary>An answer that lacked a write, and that an exception allows.</summary>
/// <param name="Write">The write.</param>
/// <param name="Reader">The instance that has answered.</param>
/// <param name="IsOld">Whether it has shown an earlier value. Otherwise it has shown no entry.</param>
/// <param name="Excuse">The exception.</param>
internal sealed record WrongAnswer(Write Write, Instance Reader, bool IsOld, Excuse Excuse);
