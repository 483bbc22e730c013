using Gossip.Links;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Lanes;

/// <summary>
/// Finds out what the end of a message's connection means, by asking the receiver with a ping. The answer of a member holds for
/// its run. Until there is one, each call asks for itself, so that a bad connection fails only that call. Only for the loops of the node.
/// </summary>
internal sealed class Acknowledgers(NodeContext node, ITransport transport, StreamCodec codec, MemberLinks links)
{
    /// <summary>With this many answers, all members are asked again.</summary>
    private const int Maximum = 16_384;

    private readonly Dictionary<NodeAddress, (Member Listed, Answer Answer)> _answers = [];

    private enum Answer
    {
        OfAnotherImplementation,
        OfEarlierVersion,
        Acknowledges,
    }

    /// <summary>Returns whether the destination is a member that acknowledges every message. Throws if it does not answer.</summary>
    public async ValueTask<bool> AcknowledgesAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        if (FindGossipMember(destination) is not { } member)
        {
            return false;
        }

        if (_answers.TryGetValue(destination, out (Member Listed, Answer Answer) known) && member.IsSameRun(known.Listed))
        {
            return known.Answer == Answer.Acknowledges;
        }

        Answer answer = await AskAsync(destination, cancellationToken);
        if (_answers.Count == Maximum)
        {
            _answers.Clear();
        }

        _answers[destination] = (member, answer);
        return answer == Answer.Acknowledges;
    }

    /// <summary>Asks again before the next message. An earlier version may run there now, although its run is not listed.</summary>
    public void Forget(in NodeAddress destination) => _answers.Remove(destination);

    /// <summary>Returns whether the destination is known to run this library, or says so now.</summary>
    public async ValueTask<bool> RunsGossipAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        try
        {
            return FindGossipMember(destination) is not null
                || await AskAsync(destination, cancellationToken) != Answer.OfAnotherImplementation;
        }
        catch (Exception exception) when (exception is WireException or IOException or TimeoutException or TransportException)
        {
            return false; // the caller then reports that the outcome is not certain
        }
    }

    private Member? FindGossipMember(in NodeAddress destination) =>
        node.Table.FindAt(destination) is { } member && links.IsGossip(member) ? member : null;

    /// <summary>A node with another name than that of the destination closes the connection without an answer.</summary>
    private async Task<Answer> AskAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        await using var connection = await MessageConnection.OpenAsync(node, transport, codec, destination, cancellationToken);
        LocalPing.Write(connection.Message, sequenceNumber: 0, destination.Name, node.Local, asksInstance: true);
        await connection.SendAsync(compress: false, cancellationToken);
        if (!await connection.Reader.HasMoreAsync(cancellationToken))
        {
            throw new WireException("the connection ended without an answer. The member has stopped, or it is overloaded.");
        }

        return await connection.Reader.ReadTypeAsync(cancellationToken) switch
        {
            MessageType.Ack => Read(await connection.Reader.ReadBodyAsync(cancellationToken)),
            MessageType.Error => throw await connection.Reader.ReadRefusalAsync(cancellationToken),
            var other => throw new WireException($"it answered a ping with a message of type {other}."),
        };
    }

    private static Answer Read(ReadOnlyMemory<byte> body)
    {
        if (!AckMessage.TryRead(body, out AckMessage ack))
        {
            throw new WireException("its answer to a ping is malformed.");
        }

        if (ack.Instance == Instances.None)
        {
            return Answer.OfAnotherImplementation;
        }

        return ack.AcknowledgesMessages ? Answer.Acknowledges : Answer.OfEarlierVersion;
    }
}
