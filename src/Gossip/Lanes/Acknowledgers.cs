using System.Runtime.ExceptionServices;
using Gossip.Links;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Scheduling;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Lanes;

/// <summary>
/// Finds out what the end of a message's connection means, by asking the receiver with a ping. A member is asked once for each run. Only
/// for the loops of the node.
/// </summary>
internal sealed class Acknowledgers(NodeContext node, ITransport transport, StreamCodec codec, MemberLinks links, Errands errands)
{
    /// <summary>With this many answers, all members are asked again.</summary>
    private const int Maximum = 16_384;

    private readonly Dictionary<NodeAddress, Question> _questions = [];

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

        if (!_questions.TryGetValue(destination, out Question? question) || !member.IsSameRun(question.Listed))
        {
            question = Begin(destination, member);
        }

        if (question.Answer is null)
        {
            await Completions.WhenCancelledAsync(question.Ended, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            question.Failure?.Throw();
        }

        return question.Answer == Answer.Acknowledges;
    }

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

    /// <summary>The question serves all calls that wait for it, so the token of none of them ends it.</summary>
    private Question Begin(NodeAddress destination, Member member)
    {
        if (_questions.Count == Maximum)
        {
            _questions.Clear();
        }

        var ended = new CancellationTokenSource();
        var question = new Question(member, ended.Token);
        _questions[destination] = question;
        errands.Start("asking a member for acknowledgements", async stopping =>
        {
            try
            {
                question.Answer = await AskAsync(destination, stopping);
            }
            catch (Exception exception)
            {
                question.Failure = ExceptionDispatchInfo.Capture(exception);
                _questions.Remove(destination);
            }

            ended.Cancel();
        });
        return question;
    }

    /// <summary>A node with another name than that of the destination closes the connection without an answer.</summary>
    private async Task<Answer> AskAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        await using MessageConnection connection = await MessageConnection.OpenAsync(node, transport, codec, destination, cancellationToken);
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

    /// <param name="Listed">The member as it was listed when it was asked.</param>
    /// <param name="Ended">Cancelled when there is an answer or a failure.</param>
    private sealed record Question(Member Listed, CancellationToken Ended)
    {
        public Answer? Answer { get; set; }

        public ExceptionDispatchInfo? Failure { get; set; }
    }
}
