using System.Buffers;
using System.Net;
using Gossip.Diagnostics;
using Gossip.Dissemination;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Sends the application's best-effort messages to one node, in packets. With an encryption key, they are addressed to the id of the
/// receiving process (its instance), and wait here until a ping has found that out. A caller waits for at most a probe timeout. Its message
/// waits longer for a live member, because a process that has just started can be slow.
/// </summary>
internal sealed class PacketMessages(NodeContext node, PacketSender sender, Instances instances, Pinger pinger, Errands errands)
{
    /// <summary>
    /// The maximum number of best-effort messages that stay queued for one member that has not answered the ping for its instance id. Newer
    /// ones are dropped. It is about what the member's socket would buffer.
    /// </summary>
    private const int MostKept = 256;

    private readonly Dictionary<NodeAddress, List<Waiting>> _waiting = [];

    /// <exception cref="DeliveryFailedException">The network did not accept the packet.</exception>
    public async Task SendAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        bool isAccepted = !_waiting.ContainsKey(destination) && FindInstance(destination) is { } instance
            ? TrySend(destination, instance, payload.Span)
            : await Enqueue(destination, payload).AwaitAsync(cancellationToken);
        if (!isAccepted)
        {
            throw new DeliveryFailedException($"The message to {destination} could not be handed to the network.");
        }
    }

    private ulong? FindInstance(in NodeAddress destination)
    {
        if (node.Options.Keyring is null)
        {
            return Instances.None;
        }

        return instances.TryFind(destination, node.Table.FindAt(destination), out ulong instance) ? instance : null;
    }

    private TaskCompletionSource<bool> Enqueue(NodeAddress destination, ReadOnlyMemory<byte> payload)
    {
        node.Strand.AssertCurrent();
        if (!_waiting.TryGetValue(destination, out List<Waiting>? messages))
        {
            // The caller may change its endpoint.
            NodeAddress copy = destination with { EndPoint = new IPEndPoint(destination.EndPoint.Address, destination.EndPoint.Port) };
            messages = [];
            _waiting.Add(copy, messages);
            errands.Start("asking for an instance", stopping => SendWaitingAsync(copy, messages, stopping));
        }

        var message = new Waiting(payload.ToArray(), node.Time.GetTimestamp(), Completions.New<bool>());
        messages.Add(message);
        return message.IsAccepted;
    }

    private async Task SendWaitingAsync(NodeAddress destination, List<Waiting> messages, CancellationToken stopping)
    {
        try
        {
            while (messages.Count > 0)
            {
                await AskAndSendAsync(destination, messages, stopping);
            }
        }
        finally
        {
            _waiting.Remove(destination);
            if (!stopping.IsCancellationRequested)
            {
                messages.ForEach(message => message.IsAccepted.TrySetResult(false));
            }
        }
    }

    /// <summary>
    /// Pings the destination for the id of its process (its instance), and sends the queued messages to that id. Messages queued after the
    /// ping began may be for a restarted process, so they stay queued unless the id is still current. Without an answer, releases the
    /// callers and trims the queue.
    /// </summary>
    private async Task AskAndSendAsync(NodeAddress destination, List<Waiting> messages, CancellationToken stopping)
    {
        node.Strand.AssertCurrent();
        int earlier = messages.Count;
        Member? listed = node.Table.FindAt(destination);
        if (await pinger.AskInstanceAsync(destination, overStream: false, stopping) is not { } instance)
        {
            messages.ForEach(message => message.IsAccepted.TrySetResult(true));
            Limit(messages, givenUp: node.Table.FindAt(destination) is { IsLive: true } ? 0 : earlier);
            return;
        }

        instances.Learn(destination, listed, instance);
        int answered = FindInstance(destination) is null ? earlier : messages.Count;
        foreach (Waiting message in messages.Take(answered).Where(message => !message.IsAccepted.Task.IsCanceled))
        {
            message.IsAccepted.TrySetResult(TrySend(destination, instance, message.Payload));
        }

        messages.RemoveRange(0, answered);
    }

    private void Limit(List<Waiting> messages, int givenUp)
    {
        messages.RemoveRange(0, givenUp);
        int expired = messages.RemoveAll(message => node.Time.GetElapsedTime(message.Queued) >= node.Options.StreamTimeout);
        if (givenUp + expired > 0)
        {
            node.Diagnostics.Metrics.Dropped(DropReason.Unanswered, TrafficKind.User, givenUp + expired);
        }

        if (messages.Count - MostKept is > 0 and int surplus)
        {
            messages.RemoveRange(MostKept, surplus);
            node.Diagnostics.Metrics.Dropped(DropReason.Overload, TrafficKind.User, surplus);
        }
    }

    private bool TrySend(in NodeAddress destination, ulong instance, ReadOnlySpan<byte> payload)
    {
        sender.Begin();
        if (instance == Instances.None)
        {
            sender.Add(AckEnvelope.ForOne);
            sender.Message.Write([(byte)MessageType.User]);
        }
        else
        {
            instances.NextTo(instance, Delivery.BestEffort, payload.Length).Write(sender.Message);
        }

        sender.Message.Write(payload);
        return sender.AddMessage()
            && sender.Send(destination, node.Table.Find(destination)?.Versions.ProtocolMaximum ?? 0, kind: TrafficKind.User);
    }

    private sealed record Waiting(byte[] Payload, long Queued, TaskCompletionSource<bool> IsAccepted);
}
