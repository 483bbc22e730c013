using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>Keeps the <see cref="History"/> of each instance, and notes each <see cref="Division"/> whose condition holds.</summary>
internal sealed class Observer
{
    /// <summary>
    /// In seconds. The least silence after which an instance may be given up: 15 s, less the times of a lease and of a round.
    /// </summary>
    private const double Patience = 10;

    /// <summary>In seconds. By then the registry has shown that a killed container no longer renews its entry.</summary>
    public const double TimeToConfirmEnd = 21;

    /// <summary>In seconds. By then the crash of a process is known, unless a partition hides it.</summary>
    private const double TimeToKnowCrash = 1;

    private readonly Site _site;
    private readonly Dictionary<Instance, History> _histories = [];

    /// <summary>When a save was last loaded, which can bring a write from another side.</summary>
    private double _lastLoad = double.MinValue;

    public Observer(Site site)
    {
        _site = site;
        site.Happened += Notice;
    }

    public List<Division> Divisions { get; } = [];

    /// <summary>When a snapshot was last put in its place. Its writer may have been killed before it could log that.</summary>
    public double LastSnapshot { get; private set; } = double.MinValue;

    /// <summary>Whether all instances that run are linked with each other, and serve.</summary>
    public bool AreAllOne => _site.Running.ToList() is var running && running.TrueForAll(instance =>
        instance.Serves && instance.Links == running.Count - 1 && instance.Machine.Side == running[0].Machine.Side);

    public bool IsDivided => Divisions.Exists(division => division.Ended > Now);

    private double Now => _site.Clock.Now;

    public History Of(Instance instance) =>
        _histories.TryGetValue(instance, out History? history) ? history : _histories[instance] = new History(_site.Clock);

    public void Observe()
    {
        _site.Instances.ForEach(Observe);
        bool isParted = _site.Resets.IsOn && _site.Running.DistinctBy(instance => instance.Machine.Side).Count() > 1;
        if (isParted && new Division(Excuse.ForgedReset, _site.Interruptions[^1]) is var forged && !Divisions.Contains(forged))
        {
            Divisions.Add(forged);
        }

        if (IsDivided && !_site.Resets.IsOn && _site.Running.Any() && AreAllOne)
        {
            // Sides that have just met still compare their copies.
            Divisions.ForEach(division => division.Ended = Math.Min(division.Ended, Now + 1));
        }
    }

    /// <summary>An instance has answered a read. Its server may have closed while that waited.</summary>
    /// <param name="reader">The instance.</param>
    /// <param name="shown">The latest write, if that was the answer.</param>
    public void NoteAnswer(Instance reader, Write? shown)
    {
        Observe(reader);
        if (reader.Copy is { IsBehind: false })
        {
            NoteService(reader);
        }

        // Without a link, the write has come through the folder.
        if (shown is { Writer: var writer } && Now - shown.Returned < 0.5 && !AreApart(reader, writer) && _lastLoad < Now - 1
            && (writer == reader || (writer.Links > 0 && reader.Links > 0)))
        {
            Of(reader).Acquaintances.Add(writer);
            Of(reader).Companions.TryAdd(writer, Now);
        }
    }

    /// <summary>
    /// Returns whether the others may be unable to tell the kill of an instance from a lost machine. Where no port refuses connections,
    /// only the closing of a working link shows the end, and the registry has to bear that out.
    /// </summary>
    public bool MayLookLost(Instance instance)
    {
        if (instance is not { WasKilled: true, Ended: { } end, Machine.Kind: not MachineKind.Process, EndedInSilence: false })
        {
            return instance.EndedInSilence;
        }

        return !Of(instance).EndedInTouch || _site.Interruptions.Exists(time => Math.Abs(time - end) < 2) || _site.Instances.Exists(other =>
            other.Pauses.Overlaps(end, end + TimeToConfirmEnd) || other.Machine.Registry.Failures.Overlaps(end, end + TimeToConfirmEnd));
    }

    /// <summary>Returns whether the writer of a snapshot has deleted a journal since.</summary>
    public bool IsWithdrawn(LogLine save) => Of(save.Instance).LastDeletion >= save.Time;

    private static bool AreApart(Instance one, Instance other) => one.Machine.Side != other.Machine.Side || !one.Serves || !other.Serves;

    private void Observe(Instance instance)
    {
        History history = Of(instance);
        bool isCut = _site.Running.Any(other => other.Machine.Side != instance.Machine.Side)
            || _site.Aborts.Exists(time => time > Now - 1);
        history.Separations.Set(instance.Clock.IsPaused || (isCut && (!instance.HasEnded || history.Separations.IsOn)));
        if (Now - instance.Ended < TimeToKnowCrash)
        {
            history.EndedApartFrom.UnionWith(_site.Running.Where(other => other.Machine.Side != instance.Machine.Side));
        }

        if (instance.Clock.IsRunning && instance.Copy is { IsBehind: false })
        {
            history.LastCurrent = Now;
        }

        if (instance.Server.IsOpen && !instance.HasEnded)
        {
            history.LastOpen = Now;
        }

        foreach (Instance former in history.Companions.Keys.Where(other => AreApart(instance, other)))
        {
            history.Companions.Remove(former);
        }

        if (instance.Serves)
        {
            NoteService(instance);
        }
        else
        {
            history.LastIdle = Now;
        }
    }

    private void NoteService(Instance instance)
    {
        History history = Of(instance);
        history.LastServed = Now;
        history.LastInCharge = instance.Signalled is null ? Now : history.LastInCharge;
        if (history.FirstServed is null)
        {
            history.FirstServed = Now;
            if (_site.Instances.Exists(other => other != instance && IsOverlooked(other, instance)))
            {
                Divisions.Add(new Division(Excuse.LoneStart, Now));
            }
        }
    }

    /// <summary>
    /// Returns whether no registry listed another instance when a new one started. Without a registry, it must have been out of reach.
    /// </summary>
    private bool IsOverlooked(Instance other, Instance newcomer)
    {
        bool isUnreached = !(other.Ended < newcomer.Started) && Of(other).Separations.Overlaps(newcomer.Started, Now);
        return _site.Layout.HasRegistry ? (isUnreached || !other.HasEnded) && IsUnlisted(other) : isUnreached;
    }

    private bool IsUnlisted(Instance instance) => instance.HasEnded
        || instance.Pauses.SecondsWithin(Now - 30, Now) + instance.Machine.Registry.Failures.SecondsWithin(Now - 30, Now) >= Patience
        || instance.Machine.Registry.Failures.Overlaps(instance.Started, instance.Started + 1);

    private void Notice(Instance instance, string moment)
    {
        if (moment == "signal")
        {
            Observe();
            Of(instance).ServedAtSignal = instance.Serves;
        }
        else if (moment == "end")
        {
            Observe();
            Of(instance).EndedInTouch = _site.Running.All(other => other.Serves && Of(other).LastIdle < Now - 0.5);
        }
        else if (moment == "log" && _site.Log[^1].Id is 222 or 223)
        {
            NoteGivingUp(instance);
        }
        else if (moment == "save" || (moment.StartsWith("places", StringComparison.Ordinal) && Path.GetExtension(moment) == ".map"))
        {
            LastSnapshot = Now;
            Observe(instance);
        }
        else if (moment == "load")
        {
            _lastLoad = Now;
        }
        else if (IsTakeover(moment))
        {
            Of(instance).Takeovers.Add(Now);
            Of(instance).LastDeletion = Path.GetExtension(moment) == ".journal" ? Now : Of(instance).LastDeletion;
        }
    }

    private static bool IsTakeover(string change) =>
        (change.StartsWith("deletes", StringComparison.Ordinal) && Path.GetExtension(change) is ".map" or ".journal")
        || (change.StartsWith("places", StringComparison.Ordinal) && change.Contains("-00000000", StringComparison.Ordinal));

    /// <summary>An instance that has ended out of sight stays silent.</summary>
    private bool IsLongSilent(Instance instance) => Of(instance).Separations.SecondsWithin(0, Now) >= Patience
        || (instance.Ended is { } end && Of(instance).Separations.Overlaps(end - 1, end)) || MayLookLost(instance);

    private void NoteGivingUp(Instance instance)
    {
        List<Instance> silent = _site.Instances.FindAll(other => other != instance && IsLongSilent(other));
        if (!_site.Layout.HasRegistry && silent.Count > 0)
        {
            Divisions.Add(new Division(Excuse.LongPartition, Now));
        }
        else if (silent.Exists(IsUnlisted))
        {
            Divisions.Add(new Division(Excuse.Takeover, Now));
        }
    }
}
