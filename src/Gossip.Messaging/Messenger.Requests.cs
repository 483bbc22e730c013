using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gossip.Messaging.Requests;

namespace Gossip.Messaging;

/// <content>Requests to one member or to all.</content>
public sealed partial class Messenger
{
    /// <summary>Answers requests of other members, and those of this process, until the result is disposed.</summary>
    /// <typeparam name="TRequest">The type of the requests. Its full name must be the same on all members.</typeparam>
    /// <typeparam name="TAnswer">The type of the answers.</typeparam>
    /// <param name="answer">
    /// Answers a request of a member. Called for several requests at the same time. Its token is cancelled when the member no longer waits. If it
    /// throws, the member learns the type of the exception, and the log of this node has the rest.
    /// </param>
    /// <returns>Ends the answers when disposed.</returns>
    /// <exception cref="InvalidOperationException">Requests of this type are answered already.</exception>
    public IDisposable Answer<TRequest, TAnswer>(Func<TRequest, Member, CancellationToken, ValueTask<TAnswer>> answer)
    {
        ArgumentNullException.ThrowIfNull(answer);
        return Answer(typeof(TRequest).ToString(), answer);
    }

    /// <summary>Answers requests that are known by a name and not by their type.</summary>
    internal IDisposable Answer<TRequest, TAnswer>(string name, Func<TRequest, Member, CancellationToken, ValueTask<TAnswer>> answer)
    {
        ulong type = RequestExchange.TypeOf(name);
        return _requests.Handlers.TryAdd(
            type,
            async (request, member, cancellationToken) => Serialize(
                await answer(_serializer.Deserialize<TRequest>(request), member, cancellationToken), RequestExchange.AnswerHeaderLength))
            ? new Answering(_requests, type)
            : throw new InvalidOperationException($"Requests of type {name} are answered already.");
    }

    /// <summary>Sends a request to one member, and waits for its answer. If there is no connection at the moment, waits for that too.</summary>
    /// <typeparam name="TRequest">The type of the request.</typeparam>
    /// <typeparam name="TAnswer">The type of the answer.</typeparam>
    /// <param name="member">The member to ask. It may be this node.</param>
    /// <param name="request">The request, at most <see cref="MaximumMessageLength"/> bytes when serialised.</param>
    /// <param name="cancellationToken">Cancels the request, also at the member.</param>
    /// <returns>The answer.</returns>
    /// <exception cref="RequestFailedException">There is no answer, after at most <see cref="MessengerOptions.RequestTimeout"/>.</exception>
    /// <exception cref="ArgumentException">The request is too long.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The messenger is disposed.</exception>
    public Task<TAnswer> AskAsync<TRequest, TAnswer>(Member member, TRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(member);
        return AskAsync<TRequest, TAnswer>(typeof(TRequest).ToString(), member, request, cancellationToken);
    }

    /// <summary>Sends a request that is known by a name and not by its type.</summary>
    internal async Task<TAnswer> AskAsync<TRequest, TAnswer>(string name, Member member, TRequest request, CancellationToken cancellationToken)
    {
        ulong type = RequestExchange.TypeOf(name);
        Memory<byte> bytes = Serialize(request, RequestExchange.RequestHeaderLength);
        ReadOnlyMemory<byte> answer = await _requests.AskAsync(member, type, bytes, cancellationToken);
        try
        {
            return _serializer.Deserialize<TAnswer>(answer);
        }
        catch (Exception exception)
        {
            throw new RequestFailedException(
                member, RequestFailure.Failed, $"The answer of {member.Name} cannot be read as {typeof(TAnswer)}: {exception.GetBaseException().Message}");
        }
    }

    /// <summary>Sends a request to all members that answer its type, this node too if it does. The answers come as they arrive.</summary>
    /// <typeparam name="TRequest">The type of the request.</typeparam>
    /// <typeparam name="TAnswer">The type of the answers.</typeparam>
    /// <param name="request">The request, at most <see cref="MaximumMessageLength"/> bytes when serialised.</param>
    /// <param name="cancellationToken">Cancels the request, also at the members.</param>
    /// <returns>
    /// One entry for each member, also for one that is not connected or does not answer in time. Members that do not know the type are left out.
    /// </returns>
    /// <exception cref="ArgumentException">The request is too long.</exception>
    /// <exception cref="ObjectDisposedException">The messenger is disposed.</exception>
    public IAsyncEnumerable<Answer<TAnswer>> AskAllAsync<TRequest, TAnswer>(TRequest request, CancellationToken cancellationToken = default) =>
        AskAllAsync<TRequest, TAnswer>(typeof(TRequest).ToString(), request, cancellationToken);

    /// <summary>Sends a request that is known by a name and not by its type.</summary>
    internal async IAsyncEnumerable<Answer<TAnswer>> AskAllAsync<TRequest, TAnswer>(
        string name, TRequest request, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        Memory<byte> bytes = Serialize(request, RequestExchange.RequestHeaderLength);
        await StartedAsync(cancellationToken);
        Member[] expected = await _mesh.FindMessengersAsync(cancellationToken);
        Member[] members = [_cluster.LocalMember, .. _requests.Members];
        Channel<Answer<TAnswer>> answers = Channel.CreateUnbounded<Answer<TAnswer>>();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

        // Each member gets a copy, with a header of its own.
        Task all = Task.WhenAll(members.Select(async member => answers.Writer.TryWrite(await TryAskAsync<TAnswer>(name, member, bytes.ToArray(), end.Token))));
        try
        {
            foreach (Member member in expected.ExceptBy(members.Select(member => member.Name), member => member.Name))
            {
                yield return new Answer<TAnswer>(
                    member, default, new RequestFailedException(member, RequestFailure.NotConnected, $"{member.Name} could not be asked: it is not connected."));
            }

            for (int i = 0; i < members.Length; i++)
            {
                Answer<TAnswer> answer = await answers.Reader.ReadAsync(cancellationToken);
                if (answer.Failure is not { Failure: RequestFailure.NotSupported })
                {
                    yield return answer;
                }
            }
        }
        finally
        {
            end.Cancel();
            await all;
        }
    }

    private async Task<Answer<TAnswer>> TryAskAsync<TAnswer>(string name, Member member, byte[] request, CancellationToken cancellationToken)
    {
        try
        {
            ReadOnlyMemory<byte> answer = await _requests.AskAsync(member, RequestExchange.TypeOf(name), request, cancellationToken);
            return new Answer<TAnswer>(member, _serializer.Deserialize<TAnswer>(answer), null);
        }
        catch (RequestFailedException failure)
        {
            return new Answer<TAnswer>(member, default, failure);
        }
        catch (Exception exception)
        {
            return new Answer<TAnswer>(
                member, default, new RequestFailedException(member, RequestFailure.Failed, $"The request to {member.Name} failed: {exception.Message}"));
        }
    }

    private sealed class Answering(RequestExchange requests, ulong type) : IDisposable
    {
        private int _isDisposed;

        /// <summary>The second call does nothing: there may be another answer for this type by then.</summary>
        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
            {
                requests.Handlers.Remove(type);
            }
        }
    }
}
