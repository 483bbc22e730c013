using Gossip.Members;
using Gossip.Pings;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Finds out whether a member is of a version that sends a receipt for every reliable message, by asking it with a ping. If it is, a
/// connection that ended without a receipt means failure. Earlier receipts prove nothing, because version 0.13 sends them for some
/// messages. An answer is cached until the member restarts. Until there is one, each call asks for itself, so that a bad connection fails
/// only that call. Only for the loops of the node.
/// </summary>
internal sealed class ReceiptSupport(NodeContext node, ITransport transport, StreamCodec codec)
{
    /// <summary>
    /// The maximum number of members whose answers are cached. When it is reached, the cache is cleared, and each member is pinged again
    /// when needed.
    /// </summary>
    private const int Maximum = 16_384;

    private readonly Dictionary<NodeAddress, (Member Listed, Answer Answer)> _answers = [];

    private enum Answer
    {
        OfAnotherImplementation,
        OfEarlierVersion,
        Acknowledges,
    }

    /// <summary>
    /// Returns whether a member is of a version that sends a receipt for every message, from the cache or by a ping. Called after a
    /// message's connection has ended without a receipt.
    /// </summary>
    /// <param name="destination">Where that message was sent.</param>
    /// <param name="member">The member as it was listed at that address before the message was sent.</param>
    /// <param name="cancellationToken">Cancels the question.</param>
    /// <exception cref="WireException">It does not answer.</exception>
    public async ValueTask<bool> AcknowledgesAsync(NodeAddress destination, Member member, CancellationToken cancellationToken)
    {
        node.Strand.AssertCurrent();
        if (_answers.TryGetValue(destination, out (Member Listed, Answer Answer) known) && member.IsSameRun(known.Listed))
        {
            if (known.Answer != Answer.Acknowledges)
            {
                return false;
            }

            // An earlier version may run there now, although its run is not listed.
            _answers.Remove(destination);
            return true;
        }

        Answer answer = await AskAfterEndAsync(destination, cancellationToken);
        if (_answers.Count == Maximum)
        {
            _answers.Clear();
        }

        _answers[destination] = (member, answer);
        return answer == Answer.Acknowledges;
    }

    /// <summary>
    /// Pings the destination over a new connection, and returns whether it runs this library and not, for example, memberlist. Returns
    /// <see langword="false"/> if the ping fails.
    /// </summary>
    public async ValueTask<bool> RunsGossipAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        try
        {
            return await AskAsync(destination, cancellationToken) != Answer.OfAnotherImplementation;
        }
        catch (Exception exception) when (IsFailedQuestion(exception))
        {
            return false; // the caller then reports that the outcome is not certain
        }
    }

    private static bool IsFailedQuestion(Exception exception) =>
        exception is WireException or IOException or TimeoutException or TransportException;

    private async Task<Answer> AskAfterEndAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        try
        {
            return await AskAsync(destination, cancellationToken);
        }
        catch (Exception exception) when (IsFailedQuestion(exception))
        {
            throw new WireException($"the connection ended without an acknowledgement, and a ping failed: {exception.Message}", exception);
        }
    }

    /// <summary>
    /// Pings the destination over a new connection, and reads from the ack whether it runs this library, and whether its version sends a
    /// receipt for every message. A node with another name closes the connection without an answer, and this method then throws.
    /// </summary>
    private async Task<Answer> AskAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        await using var connection = await MessageConnection.OpenAsync(node, transport, codec, destination, cancellationToken);
        LocalPing.Write(connection.Message, sequenceNumber: 0, destination.Name, node.Local, asksInstance: true);
        await connection.SendAsync(Compression.None, cancellationToken);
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
