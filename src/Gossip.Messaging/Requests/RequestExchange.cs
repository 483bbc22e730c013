using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Gossip.Messaging.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Messaging.Requests;

/// <summary>Sends requests to single members, and passes theirs to the handlers. Each request has a number, which the answer repeats.</summary>
internal sealed class RequestExchange(Cluster cluster, MessengerOptions options, Errands errands) : IExchange
{
    /// <summary>The length of what comes before the bytes of a request: the operation, the number and the type.</summary>
    public const int RequestHeaderLength = 1 + (2 * sizeof(ulong));

    /// <summary>The length of what comes before the bytes of an answer: the operation, the number and the outcome.</summary>
    public const int AnswerHeaderLength = 1 + sizeof(ulong) + 1;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Peer> _peers = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, Waiting> _waiting = [];
    private readonly Dictionary<string, HashSet<TaskCompletionSource>> _expected = new(StringComparer.Ordinal);
    private ulong _last;
    private bool _isClosed;

    /// <summary>What this node answers.</summary>
    public RequestHandlers Handlers { get; } = new(cluster, errands);

    /// <summary>Returns the number that stands for a type of requests.</summary>
    public static ulong TypeOf(string name) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(name));

    /// <summary>The members that can be asked now, without this node.</summary>
    public Member[] Members
    {
        get
        {
            lock (_gate)
            {
                return [.. _peers.Values.Select(peer => peer.Member)];
            }
        }
    }

    /// <summary>Whether a member that asks is this node, or is live and has shown a key that is still valid.</summary>
    public bool IsTrusted(Member asker)
    {
        lock (_gate)
        {
            return asker.Name == cluster.LocalMember.Name
                || (_peers.GetValueOrDefault(asker.Name) is { IsOutdated: false } && cluster.TryGetMember(asker.Name, out Member? member) && member.IsLive);
        }
    }

    /// <summary>Waits until all links have renewed their keys after the removal of one, or have ended.</summary>
    public async Task WaitForRenewalsAsync(CancellationToken cancellationToken)
    {
        while (IsAnyOutdated())
        {
            await cluster.Context.Time.DelayAsync(TimeSpan.FromMilliseconds(10), cancellationToken);
        }

        bool IsAnyOutdated()
        {
            lock (_gate)
            {
                return _peers.Values.Any(peer => peer.IsOutdated);
            }
        }
    }

    /// <summary>Asks a member.</summary>
    /// <param name="member">The member, which may be this node.</param>
    /// <param name="type">The type of the request.</param>
    /// <param name="request">The request, after <see cref="RequestHeaderLength"/> bytes that this method fills in.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <param name="isSecret">Whether the request waits while the link is outdated.</param>
    /// <returns>The bytes of the answer.</returns>
    public async Task<ReadOnlyMemory<byte>> AskAsync(
        Member member, ulong type, Memory<byte> request, CancellationToken cancellationToken, bool isSecret = false)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var deadline = new Deadline(options.RequestTimeout, cluster.Context.Time, cancellationToken);
        try
        {
            if (member.Name == cluster.LocalMember.Name)
            {
                return await AskItselfAsync(member, type, request[RequestHeaderLength..], deadline.Token);
            }

            Peer peer;
            while ((peer = await FindAsync(member.Name, deadline.Token)).IsOutdated && isSecret)
            {
                await WaitForRenewalsAsync(deadline.Token);
            }

            return await AskAsync(peer, member, type, request, deadline.Token);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw IsLinked(member.Name)
                ? new RequestFailedException(member, RequestFailure.NoAnswer, $"{member.Name} did not answer within {options.RequestTimeout.TotalSeconds:0.###} s.")
                : new RequestFailedException(member, RequestFailure.NotConnected, $"{member.Name} could not be asked: it is not connected, or it has no messenger.");
        }
    }

    /// <summary>Ends all requests.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (Waiting waiting in _waiting.Values)
            {
                waiting.Answer.TrySetException(new ObjectDisposedException(nameof(Messenger)));
            }

            foreach (TaskCompletionSource linked in _expected.Values.SelectMany(all => all))
            {
                linked.TrySetException(new ObjectDisposedException(nameof(Messenger)));
            }
        }
    }

    public void Linked(Peer peer)
    {
        lock (_gate)
        {
            _peers[peer.Member.Name] = peer;
            if (_expected.Remove(peer.Member.Name, out HashSet<TaskCompletionSource>? expected))
            {
                foreach (TaskCompletionSource linked in expected)
                {
                    linked.TrySetResult();
                }
            }
        }
    }

    public void Lost(Peer peer)
    {
        lock (_gate)
        {
            if (_peers.GetValueOrDefault(peer.Member.Name) == peer)
            {
                _peers.Remove(peer.Member.Name);
            }

            foreach (Waiting waiting in _waiting.Values)
            {
                if (waiting.Peer == peer)
                {
                    waiting.Answer.TrySetException(new RequestFailedException(
                        peer.Member, RequestFailure.NotConnected, $"The connection to {peer.Member.Name} ended before it answered. It may have carried out the request."));
                }
            }
        }

        Handlers.Lost(peer);
    }

    public void Receive(Peer peer, ReadOnlySpan<byte> message)
    {
        if (message.Length < 1 + sizeof(ulong))
        {
            throw new WireException("A message about a request is too short.");
        }

        ulong number = BinaryPrimitives.ReadUInt64LittleEndian(message[1..]);
        switch ((RequestOperation)message[0])
        {
            case RequestOperation.Ask when message.Length >= RequestHeaderLength:
                ulong type = BinaryPrimitives.ReadUInt64LittleEndian(message[(1 + sizeof(ulong))..]);
                Handlers.Receive(peer, number, type, message[RequestHeaderLength..].ToArray());
                break;
            case RequestOperation.Answer when message.Length >= AnswerHeaderLength:
                lock (_gate)
                {
                    if (_waiting.TryGetValue(number, out Waiting? waiting) && waiting.Peer == peer)
                    {
                        waiting.Answer.TrySetResult(message[(1 + sizeof(ulong))..].ToArray());
                    }
                }

                break;
            case RequestOperation.Cancel:
                Handlers.Cancel(peer, number);
                break;
        }
    }

    /// <summary>Answers a request of this node, beside the caller: the handler may block, or ignore its token.</summary>
    private async Task<ReadOnlyMemory<byte>> AskItselfAsync(Member member, ulong type, ReadOnlyMemory<byte> request, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
        }

        TaskCompletionSource<Memory<byte>> answered = Completions.New<Memory<byte>>();
        errands.Start("answering a request of this node", async stopping =>
        {
            using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
            Memory<byte> answer = await Aside.RunAsync(() => Handlers.AnswerAsync(type, request, member, over.Token));
            if (!cancellationToken.IsCancellationRequested)
            {
                answered.TrySetResult(answer);
            }
        });
        return Read(member, (await answered.AwaitAsync(cancellationToken)).Span[(1 + sizeof(ulong))..]);
    }

    private async Task<ReadOnlyMemory<byte>> AskAsync(Peer peer, Member member, ulong type, Memory<byte> request, CancellationToken cancellationToken)
    {
        var waiting = new Waiting(peer, Completions.New<byte[]>());
        ulong number;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
            number = ++_last;
            _waiting.Add(number, waiting);
        }

        try
        {
            request.Span[0] = (byte)RequestOperation.Ask;
            BinaryPrimitives.WriteUInt64LittleEndian(request.Span[1..], number);
            BinaryPrimitives.WriteUInt64LittleEndian(request.Span[(1 + sizeof(ulong))..], type);
            await peer.SendAsync(ExchangeKind.Requests, request, cancellationToken);
            if (!IsCurrent(peer))
            {
                throw new RequestFailedException(member, RequestFailure.NotConnected, $"The connection to {member.Name} has ended.");
            }

            return Read(member, await waiting.Answer.AwaitAsync(cancellationToken));
        }
        catch (OperationCanceledException)
        {
            byte[] cancel = new byte[1 + sizeof(ulong)];
            cancel[0] = (byte)RequestOperation.Cancel;
            BinaryPrimitives.WriteUInt64LittleEndian(cancel.AsSpan(1), number);
            peer.Send(ExchangeKind.Requests, cancel);
            throw;
        }
        finally
        {
            lock (_gate)
            {
                _waiting.Remove(number);
            }
        }
    }

    /// <summary>Finds a member that is linked, or waits for the link.</summary>
    private async ValueTask<Peer> FindAsync(string name, CancellationToken cancellationToken)
    {
        while (true)
        {
            TaskCompletionSource linked = Completions.New();
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
                if (_peers.TryGetValue(name, out Peer? peer))
                {
                    return peer;
                }

                if (!_expected.TryGetValue(name, out HashSet<TaskCompletionSource>? expected))
                {
                    _expected.Add(name, expected = []);
                }

                expected.Add(linked);
            }

            try
            {
                await linked.AwaitAsync(cancellationToken);
            }
            finally
            {
                Forget(name, linked);
            }
        }
    }

    /// <summary>Forgets a wait for a link, and the name with the last one.</summary>
    private void Forget(string name, TaskCompletionSource linked)
    {
        lock (_gate)
        {
            if (_expected.TryGetValue(name, out HashSet<TaskCompletionSource>? expected) && expected.Remove(linked) && expected.Count == 0)
            {
                _expected.Remove(name);
            }
        }
    }

    private bool IsLinked(string name)
    {
        lock (_gate)
        {
            return name == cluster.LocalMember.Name || _peers.ContainsKey(name);
        }
    }

    private bool IsCurrent(Peer peer)
    {
        lock (_gate)
        {
            return _peers.TryGetValue(peer.Member.Name, out Peer? current) && current == peer;
        }
    }

    /// <summary>Reads an answer: the outcome, and then the answer or a text.</summary>
    private static ReadOnlyMemory<byte> Read(Member member, ReadOnlySpan<byte> answer)
    {
        if (answer[0] == RequestHandlers.Answered)
        {
            return answer[1..].ToArray();
        }

        var failure = (RequestFailure)answer[0];
        string text = Encoding.UTF8.GetString(answer[1..]);
        throw new RequestFailedException(member, Enum.IsDefined(failure) ? failure : RequestFailure.Failed, $"{member.Name} did not answer: {text}");
    }

    /// <summary>A request that waits for its answer.</summary>
    private sealed record Waiting(Peer Peer, TaskCompletionSource<byte[]> Answer);
}

/// <summary>What a message about a request is: its first byte.</summary>
internal enum RequestOperation : byte
{
    Ask = 1,
    Answer = 2,
    Cancel = 3,
}
