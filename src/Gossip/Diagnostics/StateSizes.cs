using System.Diagnostics.Metrics;
using Gossip.Wire;

namespace Gossip.Diagnostics;

/// <summary>Keeps the sizes of the states in the latest push/pull, and warns before they no longer fit.</summary>
internal sealed class StateSizes(NodeDiagnostics diagnostics)
{
    /// <summary>In bytes: four fifths of the limit. With encryption, the members count towards that limit too.</summary>
    private const long NearLimit = WireLimits.MaximumUserState / 5 * 4;

    private long _sent;
    private long _received;

    public void NoteSent(long members, int application) => _sent = Check("of this node", members, application);

    public void NoteReceived(PushPullState state) => _received = Check("of another node", state.NodeRecords.Length, state.UserState.Length);

    /// <summary>Returns both sizes. Any thread may call it.</summary>
    public IEnumerable<Measurement<long>> Measure() => [new(_sent, MetricTags.Sent), new(_received, MetricTags.Received)];

    private long Check(string owner, long members, int application)
    {
        long size = members + application;
        if (size > NearLimit && diagnostics.Throttle.Allows(LogCause.StateNearsLimit, out LeftOut leftOut))
        {
            diagnostics.Log.StateNearsLimit(owner, size, application, WireLimits.MaximumUserState, leftOut);
        }

        return size;
    }
}
