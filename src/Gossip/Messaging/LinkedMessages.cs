using Gossip.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Carries short reliable messages over links, which saves a connection for each. A link is shared, so nothing waits on it: a message for which
/// the inbox has no room is declined, and comes again over a stream of its own.
/// </summary>
internal sealed class LinkedMessages
{
    /// <summary>The maximum number of messages on one link that have no receipt yet.</summary>
    private const int MostUnanswered = 256;

    private readonly Dictionary<Link, Queue<LinkedMessage>> _unanswered = [];
    private readonly NodeContext _node;
    private readonly MemberLinks _links;
    private readonly Instances _instances;
    private readonly MessageInbox _inbox;

    public LinkedMessages(NodeContext node, MemberLinks links, Instances instances, MessageInbox inbox)
    {
        (_node, _links, _instances, _inbox) = (node, links, instances, inbox);
        links.Received += Receive;
        links.Ended += GiveUp;
    }

    /// <summary>Sends a message if it is short, and there is a link that keeps up.</summary>
    public LinkedMessage? TrySend(in NodeAddress destination, ReadOnlySpan<byte> payload)
    {
        if (payload.Length > StreamMemoryBudget.Free || _links.Find(destination) is not { IsOutdated: false } link)
        {
            return null;
        }

        Queue<LinkedMessage> unanswered = _unanswered.GetValueOrDefault(link) ?? (_unanswered[link] = new());
        if (unanswered.Count == MostUnanswered || (unanswered.TryPeek(out LinkedMessage? oldest) && oldest.IsOverdue))
        {
            return null;
        }

        var message = new LinkedMessage(_node, _instances.NextTo(link.Greeting.Instance, Delivery.Reliable, payload.Length));
        byte[] bytes = new byte[DirectHeader.Length + payload.Length];
        message.Header.Write(bytes);
        payload.CopyTo(bytes.AsSpan(DirectHeader.Length));
        unanswered.Enqueue(message);
        link.Send(new Frame(FrameKind.Message, bytes));
        return message;
    }

    private void Receive(Link link, Frame frame)
    {
        // A link that closes cannot carry the receipt any more.
        if (frame.Kind == FrameKind.Message && link.IsOpen)
        {
            link.Send(new Frame(FrameKind.Receipt, new[] { (byte)Take(link, frame.Payload.Span) }));
        }
        else if (frame.Kind == FrameKind.Receipt)
        {
            if (frame.Payload.Span is not [<= (byte)Receipt.Declined and var receipt] || _unanswered.GetValueOrDefault(link) is not { Count: > 0 } unanswered)
            {
                throw new WireException("A receipt on a link is malformed, or belongs to no message.");
            }

            unanswered.Dequeue().Answer((Receipt)receipt);
        }
    }

    private Receipt Take(Link link, ReadOnlySpan<byte> bytes)
    {
        if (!DirectHeader.TryRead(bytes, out DirectHeader header) || header.MessageLength != bytes.Length - DirectHeader.Length)
        {
            throw new WireException("A message on a link is malformed.");
        }

        if (link.IsOutdated || _node.Table.Find(link.Member.Address) is not { IsLive: true } || _instances.Accept(header) != DirectVerdict.Accepted)
        {
            return Receipt.Unknown;
        }

        if (header.MessageLength == 0 || !_inbox.TryPost(new UserMessage(bytes[DirectHeader.Length..].ToArray(), link.Member.EndPoint, Delivery.Reliable)))
        {
            return Receipt.Declined;
        }

        _node.Diagnostics.Metrics.MessageReceived(Delivery.Reliable);
        return Receipt.Taken;
    }

    private void GiveUp(Link link)
    {
        _unanswered.Remove(link, out Queue<LinkedMessage>? unanswered);
        foreach (LinkedMessage message in unanswered ?? [])
        {
            message.Answer(Receipt.Unknown);
        }
    }
}

/// <summary>A message that was sent over a link.</summary>
internal sealed class LinkedMessage(NodeContext node, DirectHeader header)
{
    private Receipt? _receipt;
    private TaskCompletionSource? _wait;

    public DirectHeader Header => header;

    /// <summary>Whether the receipt did not come in time.</summary>
    public bool IsOverdue { get; private set; }

    public void Answer(Receipt receipt)
    {
        _receipt = receipt;
        _wait?.TrySetResult();
    }

    /// <summary>Waits for the receipt, for as long as for the answer to a ping.</summary>
    public async Task<Receipt> WaitAsync(CancellationToken cancellationToken)
    {
        if (_receipt is null)
        {
            TaskCompletionSource wait = _wait = Completions.New();
            using var deadline = new Deadline(node.Options.ProbeTimeout, node.Time, CancellationToken.None, () => wait.TrySetResult());
            await wait.AwaitAsync(cancellationToken);
        }

        IsOverdue = _receipt is null;
        return _receipt ?? Receipt.Unknown;
    }
}

/// <summary>What became of a message on a link.</summary>
internal enum Receipt : byte
{
    /// <summary>It may have arrived, so it can be sent again only with the same number.</summary>
    Unknown = 0,

    Taken = 1,

    /// <summary>It was not taken, and its number is used up.</summary>
    Declined = 2,
}
