using System.Globalization;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Diagnostics;

/// <summary>
/// Lets each cause through once per interval, so that a flood on the network does not flood the log, and counts what it leaves out. The
/// next message that is let through reports the count. If none follows soon after the interval, a separate message does.
/// </summary>
internal sealed class LogThrottle(TimeSpan interval, TimeProvider timeProvider)
{
    /// <summary>
    /// How long after the end of an interval the separate message comes, as a part of the interval. While a flood continues, its own
    /// messages report the count.
    /// </summary>
    private const double Grace = 0.1;

    private static readonly int[] FirstOfCause =
        [.. Enum.GetValues<LogCause>().Select(cause => Array.FindIndex(LogKind.All, kind => kind.Cause == cause))];

    private readonly Lock _gate = new();
    private readonly Slot[] _slots = new Slot[LogKind.All.Length];

    /// <summary>Whether <see cref="TellAsync"/> is running, or has been requested.</summary>
    private bool _tells;

    /// <summary>Called when a message is left out and <see cref="TellAsync"/> is not running. Starts it.</summary>
    public Action? LeavesOut { get; set; }

    /// <summary>Returns whether a message may be logged now, and how many were left out before it. If not, it is counted.</summary>
    public bool Allows(LogCause cause, out LeftOut leftOut, int detail = 0)
    {
        leftOut = default;
        long now = timeProvider.GetTimestamp();
        lock (_gate)
        {
            ref Slot slot = ref _slots[FirstOfCause[(int)cause] + detail];
            Repetition repetition = LogKind.All[FirstOfCause[(int)cause] + detail].Repetition;
            if (slot.IsOpen(now))
            {
                leftOut = new LeftOut(slot.LeftOut);
                slot.Close(repetition == Repetition.Once ? long.MaxValue : timeProvider.After(now, interval));
                return true;
            }

            if (repetition != Repetition.Counted)
            {
                return false;
            }

            slot.LeftOut++;
            if (_tells)
            {
                return false;
            }

            _tells = true;
        }

        LeavesOut?.Invoke();
        return false;
    }

    /// <summary>
    /// Logs the number of messages left out, for each kind that no further message follows. Ends when there are none. When it is cancelled, it
    /// logs all remaining counts first.
    /// </summary>
    public async Task TellAsync(GossipLog log, CancellationToken cancellationToken)
    {
        try
        {
            while (FindNext() is { } next)
            {
                await timeProvider.DelayUntilAsync(next, cancellationToken);
                Tell(log, timeProvider.GetTimestamp());
            }
        }
        catch (OperationCanceledException)
        {
            Tell(log, long.MaxValue);
            throw;
        }
    }

    /// <returns>The time of the next report, or <see langword="null"/> if nothing was left out.</returns>
    private long? FindNext()
    {
        lock (_gate)
        {
            long next = long.MaxValue;
            foreach (ref readonly Slot slot in _slots.AsSpan())
            {
                next = slot.LeftOut > 0 ? Math.Min(next, Due(slot)) : next;
            }

            _tells = next < long.MaxValue;
            return _tells ? next : null;
        }
    }

    private void Tell(GossipLog log, long now)
    {
        for (int i = 0; i < _slots.Length; i++)
        {
            if (TakeDue(ref _slots[i], now) is > 0 and var count)
            {
                log.LinesLeftOut(LogKind.All[i].Level, count, LogKind.All[i].Name);
            }
        }
    }

    /// <returns>The number of messages that were left out, if it is time to report them; otherwise 0.</returns>
    private long TakeDue(ref Slot slot, long now)
    {
        lock (_gate)
        {
            long count = slot.LeftOut;
            if (count == 0 || Due(slot) > now)
            {
                return 0;
            }

            // The report is the message of the interval that begins now.
            slot.Close(now == long.MaxValue ? now : timeProvider.After(now, interval));
            return count;
        }
    }

    private long Due(in Slot slot) => timeProvider.After(slot.Opens, interval * Grace);

    private struct Slot
    {
        /// <summary>When the next message is let through; 0 before the first one.</summary>
        public long Opens;

        public long LeftOut;

        public readonly bool IsOpen(long now) => Opens == 0 || now >= Opens;

        public void Close(long opens)
        {
            Opens = opens;
            LeftOut = 0;
        }
    }
}

/// <summary>The number of log messages of one cause that were left out since the last one. It is appended to the next one.</summary>
internal readonly record struct LeftOut(long Count)
{
    /// <inheritdoc />
    public override string ToString() =>
        Count == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" ({Count:N0} more like this were left out since the last)");
}

/// <summary>The causes that are logged at most once per interval each. Each has the name of its log message.</summary>
internal enum LogCause
{
    PacketDropped,
    PacketsBlocked,
    SeenElsewhere,
    StreamRefused,
    StreamFailed,
    PushPullFailed,
    MergeRefused,
    NewsRefused,
    NameConflict,
    NameTaken,
    PolicyFailed,
    InboxFull,
    MemberSuspected,
    Refuted,
    Returned,
    JoinFailed,
    IsAlone,
    SeedsNotTold,
    PeersNotSaved,
    PartFailed,
}

/// <summary>What the log does with the repetitions of a message.</summary>
internal enum Repetition
{
    /// <summary>One is logged in each interval, and the others are counted.</summary>
    Counted,

    /// <summary>One is logged in each interval. The others are this node's own retries, whose number tells nothing.</summary>
    Uncounted,

    /// <summary>None is logged: the message describes a state that may be right for ever.</summary>
    Once,
}

/// <summary>
/// One kind of a cause, where its kinds must not hide each other. The number of kinds is the maximum number of messages in an interval.
/// </summary>
internal sealed record LogKind(LogCause Cause, string Name, LogLevel Level, Repetition Repetition = Repetition.Counted)
{
    public static readonly LogKind[] All = [.. Enum.GetValues<LogCause>().SelectMany(KindsOf)];

    private static IEnumerable<LogKind> KindsOf(LogCause cause) => cause switch
    {
        LogCause.PacketDropped => Enum.GetNames<DropReason>().Select(reason => new LogKind(cause, $"{cause} ({reason})", LogLevel.Warning)),
        LogCause.StreamFailed => Enum.GetNames<WireFault>().Select(fault => new LogKind(cause, $"{cause} ({fault})", LogLevel.Warning)),
        LogCause.NewsRefused => Enum.GetNames<RefusalReason>().Select(reason => new LogKind(cause, $"{cause} ({reason})", LogLevel.Warning)),
        LogCause.MemberSuspected or LogCause.Returned => [new(cause, $"{cause}", LogLevel.Information)],
        LogCause.IsAlone => [new(cause, $"{cause}", LogLevel.Information, Repetition.Once)],
        LogCause.JoinFailed or LogCause.SeedsNotTold => [new(cause, $"{cause}", LogLevel.Warning, Repetition.Uncounted)],
        LogCause.PolicyFailed or LogCause.PartFailed => [new(cause, $"{cause}", LogLevel.Error)],
        _ => [new(cause, $"{cause}", LogLevel.Warning)],
    };
}
