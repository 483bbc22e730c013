using System.Net;
using Gossip.Broadcasting;

namespace Gossip.Messaging;

/// <summary>Reports the nodes whose full inboxes keep this node's reliable messages waiting. Only for the loops of the node.</summary>
internal sealed class SlowReceivers(NodeContext node)
{
    /// <summary>With this many receivers, the measuring starts again.</summary>
    private const int Maximum = 1024;

    private readonly long _started = node.Time.GetTimestamp();
    private readonly Dictionary<IPEndPoint, WaitingSpell> _spells = [];

    /// <summary>Records how long a message has waited for room, by the word of its receiver.</summary>
    public void Add(in NodeAddress receiver, TimeSpan waited)
    {
        if (_spells.Count == Maximum)
        {
            _spells.Clear();
        }

        if (!_spells.TryGetValue(receiver.EndPoint, out WaitingSpell? spell))
        {
            spell = new WaitingSpell(node.Options.ProbeTimeout);
            _spells.Add(receiver.EndPoint, spell);
        }

        TimeSpan now = node.Time.GetElapsedTime(_started);
        spell.Add(now - waited, now);
        node.Diagnostics.Broadcasts.MessagesWaitFor(receiver, spell.Duration);
    }
}
