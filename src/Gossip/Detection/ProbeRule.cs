using Gossip.Pings;

namespace Gossip.Detection;

/// <summary>What a probe has shown so far.</summary>
internal enum ProbeVerdict
{
    /// <summary>The member has answered the ping in time.</summary>
    Answered,

    /// <summary>Nothing is known yet: other members have to ping it.</summary>
    AskOthers,

    /// <summary>The member has answered late, or through another member.</summary>
    AnsweredLate,

    /// <summary>The member has answered only over a stream.</summary>
    PacketsBlocked,

    /// <summary>This node ran too late to judge (Lifeguard §IV-A).</summary>
    Abandon,

    /// <summary>The member is silent, but this node may have missed the answer. The next period probes it again.</summary>
    Repeat,

    /// <summary>The member has not answered in any way (SWIM §4.2).</summary>
    Suspect,
}

/// <summary>What the second step of a probe has brought.</summary>
/// <param name="IsAcknowledged">Whether an ack has arrived, from the member or through another.</param>
/// <param name="Stream">The result of the ping over a stream.</param>
/// <param name="RanLate">Whether nothing has answered, and this node's wait has ended far too late.</param>
/// <param name="ExpectedNacks">How many of the asked members would report that they got no answer either.</param>
internal readonly record struct FallbackResult(bool IsAcknowledged, StreamAnswer Stream, bool RanLate, int ExpectedNacks);

/// <summary>Decides when a probe makes a member a suspect (SWIM §3.1 and §4.2, Lifeguard §IV-A).</summary>
internal static class ProbeRule
{
    /// <summary>Judges the direct ping.</summary>
    public static ProbeVerdict AfterPing(bool isAnswered, bool ranLate) => (isAnswered, ranLate) switch
    {
        (true, _) => ProbeVerdict.Answered,
        (_, true) => ProbeVerdict.Abandon,
        _ => ProbeVerdict.AskOthers,
    };

    /// <summary>Judges the pings through other members and over a stream.</summary>
    /// <param name="result">What they have brought.</param>
    /// <param name="mayRepeat">Whether this node has recently been late, and this is the first probe that the member has missed.</param>
    public static ProbeVerdict AfterFallback(in FallbackResult result, bool mayRepeat) => result switch
    {
        { IsAcknowledged: true } => ProbeVerdict.AnsweredLate,
        { Stream.IsAnswered: true } => ProbeVerdict.PacketsBlocked,
        { RanLate: true } => ProbeVerdict.Abandon,

        // A false suspicion makes every node busier. But a refusal is no matter of time.
        { Stream.IsRefused: false } when mayRepeat => ProbeVerdict.Repeat,
        _ => ProbeVerdict.Suspect,
    };
}
