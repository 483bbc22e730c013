using Gossip.InstanceTests.World;
using Microsoft.Extensions.Logging;

namespace Gossip.InstanceTests.Checks;

/// <summary>
/// Checks the rules. It knows each write that has returned, and who had it. Only the <see cref="Judge"/> can excuse a wrong answer.
/// </summary>
internal sealed class Checker
{
    /// <summary>The messages which say that entries are lost, may be lost, or may be old.</summary>
    private static readonly int[] Reports = [203, 222, 223, 226, 227, 228, 232, 240, 250, 252, 262, LogLine.OfCache + 12];

    private readonly Site _site;
    private readonly Observer _observer;
    private readonly Judge _judge;
    private readonly Availability _availability;
    private readonly HashSet<(Write Write, Instance? Reader, bool IsOld)> _excused = [];
    private readonly List<WrongAnswer> _unreported = [];
    private double _firstLoss = double.MaxValue;
    private bool _isClosed;

    public Checker(Site site)
    {
        _site = site;
        _observer = new Observer(site);
        _judge = new Judge(site, _observer);
        _availability = new Availability(site, _observer);
        Bugs = new PlantedBugs(site);
        site.Happened += Notice;
    }

    public IReadOnlyList<Key> Keys { get; } = [new("order"), new("cart"), new("ticket"), new("basket"), new("login"), new("session")];

    /// <summary>Is written again only when it is lost, so that no later write hides a loss.</summary>
    public Key Order => Keys[0];

    public PlantedBugs Bugs { get; }

    public Violation? Violation { get; private set; }

    public HashSet<Excuse> Excuses { get; } = [];

    /// <inheritdoc cref="Observer.AreAllOne"/>
    public bool AreAllOne => _observer.AreAllOne;

    public bool AwaitsReport => _unreported.Exists(answer => !IsReported(answer) && !_judge.LeavesNoTrace(answer));

    public void Observe()
    {
        _observer.Observe();
        _availability.Observe();
        ForgetDiscardedCopies();
        Bugs.Act();
    }

    /// <summary>A request has ended.</summary>
    /// <param name="instance">Its instance.</param>
    /// <param name="began">When it began.</param>
    /// <param name="refusal">Why it has failed, if it has.</param>
    public void JudgeRequest(Instance instance, double began, string? refusal)
    {
        if (_availability.FindBrokenPromise(instance, began, isRefused: refusal is not null) is { } promise)
        {
            Fail(Rule.ServiceGoesOn, $"{promise}, but a request to {instance} took {_site.Clock.Now - began:0.0} s. {refusal}");
        }
    }

    public void Fail(Rule rule, string text)
    {
        if (!_isClosed && Violation is null)
        {
            Violation = new Violation(rule, text);
            _site.Trace(null, $"!!!! {Violation}");
        }
    }

    /// <param name="reader">The instance that has answered.</param>
    /// <param name="key">The key.</param>
    /// <param name="latest">The latest write that had returned when the read began.</param>
    /// <param name="value">The answer.</param>
    public void Judge(Instance reader, Key key, Write? latest, int? value)
    {
        _observer.NoteAnswer(reader, value == latest?.Number ? latest : null);
        if (latest is null || key.Allows(value, latest))
        {
            // By its end, a write that never returns may have replaced the value.
            if (value is not null && latest?.IsAt(reader) == true)
            {
                latest.Holders.Add(reader);
            }

            return;
        }

        // A write that is gone is judged once. While an instance still serves it, each other one needs an exception of its own.
        bool isFirst = _excused.Add((latest, null, value is not null));
        bool isNewReader = _excused.Add((latest, reader, value is not null));
        if (!isFirst && !(isNewReader && _observer.IsDivided && !_judge.IsGone(latest)))
        {
            return;
        }

        NoteHolders(latest);
        string text = $"{reader} answered {(value is null ? "nothing" : $"{value}")} after {latest} had returned";
        Excuse? found = _judge.FindExcuse(reader, latest, isOld: value is not null);
        found ??= value is { } shown ? _judge.FindExcuseForMerge(key.WriteOf(shown), latest) : null;
        if (found is { } excuse)
        {
            _site.Trace(null, $"==== {text}: {excuse}");
            Excuses.Add(excuse);
            _firstLoss = Math.Min(_firstLoss, Math.Max(latest.Returned, FindFirstWithout(latest, reader).Started));
            _unreported.Add(new WrongAnswer(latest, reader, IsOld: value is not null, excuse));
        }
        else
        {
            bool isLoss = value is null && latest.Holders.All(holder => holder.HasEnded);
            Fail(isLoss ? Rule.StopKeepsSessions : Rule.NoOldAnswer, $"{text}.");
        }
    }

    /// <summary>Checks the log, once all instances serve again.</summary>
    public void Conclude()
    {
        foreach (WrongAnswer answer in _unreported.Where(answer => !IsReported(answer)))
        {
            if (_judge.LeavesNoTrace(answer))
            {
                Excuses.Add(Excuse.NoTrace);
            }
            else
            {
                Fail(Rule.LossIsLogged, $"{answer.Reader} lacked {answer.Write} because of {answer.Excuse}, and no instance has said so.");
            }
        }

        _unreported.Clear();
        if (new Alarms(_site, _observer).FindFalse(_firstLoss) is { } alarm)
        {
            Fail(Rule.NoFalseAlarm, $"{alarm.Instance} logged {alarm.Level} {alarm.Id} without a fault or a loss: {alarm.Text}");
        }

        foreach (Instance failed in _site.Instances.Where(instance => instance.Failure is not null && !IsRefusedByFolder(instance)))
        {
            Fail(Rule.ServiceReturns, $"{failed} ended with {failed.Failure!.GetType().Name}: {failed.Failure.Message}");
        }
    }

    public void Close() => _isClosed = true;

    /// <summary>Before the reader, another may have taken over without a write, and have ended before its first answer.</summary>
    private Instance FindFirstWithout(Write write, Instance reader) => _site.Instances.First(other => other == reader
        || (!write.Holders.Contains(other) && HasTakenOverAfter(other, write.Holders)));

    private bool HasTakenOverAfter(Instance instance, IEnumerable<Instance> holders) => _observer.Of(instance).Takeovers
        .Append(_observer.Of(instance).FirstServed ?? double.MinValue)
        .Any(time => holders.All(holder => holder.Ended <= time));

    /// <summary>A new instance discards a snapshot that another has taken over.</summary>
    private void ForgetDiscardedCopies()
    {
        foreach (Instance empty in _site.Running.Where(MayHaveDiscarded))
        {
            foreach (Write write in Keys.Select(key => key.Latest).OfType<Write>().Where(write => write.Writer != empty))
            {
                write.Holders.Remove(empty);
            }
        }
    }

    private bool MayHaveDiscarded(Instance instance) =>
        _observer.Of(instance).FirstServed is null && instance.Copy?.Count == 0
        && _site.Instances.Exists(other => other != instance && _observer.Of(other).Takeovers.Exists(time => time >= instance.Started));

    private void NoteHolders(Write write) => write.Holders.UnionWith([.. _site.Running.Where(write.IsAt)]);

    private static bool IsRefusedByFolder(Instance instance) =>
        instance.Failure is InvalidOperationException { InnerException: UnauthorizedAccessException or IOException };

    /// <summary>A side that went on alone has said so when it began.</summary>
    private bool IsReported(WrongAnswer answer) => _site.Log.Exists(line => IsReport(line, answer)
        && (line.Time >= answer.Write.Returned
            || answer.Excuse is Excuse.LongPartition or Excuse.Takeover or Excuse.LoneStart or Excuse.UncheckedSave));

    private static bool IsReport(LogLine line, WrongAnswer answer) => line.Id switch
    {
        // Sides that do not know each other's instances can only say that the registry lists some which they do not reach.
        LogLine.OfHosting + 120 => answer.Excuse == Excuse.ForgedReset,

        // A start that has the snapshot of one side cannot know that the other has failed to save.
        204 => answer.Write.Holders.Contains(line.Instance) && answer.Reader.Copy?.StartedEmpty == false,
        _ => Reports.Contains(line.Id),
    };

    private void Notice(Instance instance, string moment)
    {
        if (moment == "end" && LeavesQuietlyWithOnlyCopy(instance))
        {
            Fail(Rule.LossIsLogged, $"{instance} ends as the last instance, and has neither saved nor logged an error.");
        }

        if (moment is "end" or "signal")
        {
            Keys.Select(key => key.Latest).OfType<Write>().ToList().ForEach(NoteHolders);
        }
        else if (moment is "log" or "save")
        {
            CheckStatement(_site.Log[^1]);
        }
    }

    /// <summary>
    /// Returns whether an instance that has served ends well after all others, without an error, and without a snapshot that it has
    /// written, or has found and left in place.
    /// </summary>
    private bool LeavesQuietlyWithOnlyCopy(Instance instance) =>
        !instance.WasKilled && !_site.HasStore && _site.Layout.Saves != SavePlace.None
        && _observer.Of(instance).LastInCharge is { } served && Order.ValueAt(instance) is not null
        && _site.Instances.TrueForAll(other => other == instance || other.Ended < _site.Clock.Now - 2)
        && _observer.LastSnapshot < served && !KeepsLastSnapshot()
        && !_site.Log.Exists(line => line.Time >= served && line.Instance == instance && ExplainsEnd(line));

    /// <summary>Returns whether nothing has deleted or outdated it. The next start shows whether it has all writes.</summary>
    private bool KeepsLastSnapshot() =>
        _observer.LastSnapshot >= 0 && !_site.Instances.Exists(other => _observer.Of(other).Takeovers.Exists(IsAfterLastSnapshot));

    private bool IsAfterLastSnapshot(double time) => time >= _observer.LastSnapshot;

    private bool ExplainsEnd(LogLine line) =>
        line.Id is 204 or 260 or 261 || (line.Id == 231 && !_observer.Of(line.Instance).Takeovers.Exists(time => time > line.Time));

    /// <summary>An instance without the store leaves a note in its own folder, and cannot know that the entries have moved back.</summary>
    private bool HadNoStore(Machine machine) =>
        _site.Layout.Saves == SavePlace.OwnFolder && _site.Instances.Exists(other => other.Machine == machine && !other.HasStore);

    private void CheckStatement(LogLine line)
    {
        bool statesLoss = line.Text.Contains("were lost", StringComparison.Ordinal);
        if (statesLoss && _site.HasStore && !HadNoStore(line.Instance.Machine))
        {
            Fail(Rule.LossIsLogged, $"{line.Instance} states a loss, although the store has the entries: {line.Text}");
        }
        else if (statesLoss && !_site.HasStore && Order.Latest is { } order && order.Returned < line.Instance.Started)
        {
            bool isCertain = !line.Text.Contains("unless", StringComparison.Ordinal);
            if (_site.Running.FirstOrDefault(other => (isCertain || (other == line.Instance && other.Copy!.StartedEmpty != true))
                && Order.ValueAt(other) == order.Number) is { } holder)
            {
                Fail(Rule.LossIsLogged, $"{line.Instance} states a loss, although {holder} has the entries: {line.Text}");
            }
        }
        else if (line.Id == 230 && _site.Log.Find(earlier => earlier.Id == 204 && earlier.Instance == line.Instance) is { } failure)
        {
            Fail(Rule.LossIsLogged, $"{line.Instance} has saved after it stated: {failure.Text}");
        }
        else if (line.Level >= LogLevel.Error && line.Text.Contains("   at ", StringComparison.Ordinal) && line.Id < 2 * LogLine.OfCache)
        {
            Fail(Rule.ServiceReturns, $"A part of {line.Instance} has failed: {line.Text}");
        }
    }
}
