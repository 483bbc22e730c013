using System.Security.Cryptography;
using Gossip.Messaging.Requests;
using Gossip.Security;

namespace Gossip.Messaging.Keys;

/// <summary>Changes the key of the cluster in three steps, each of which every member has to take before the next one begins.</summary>
internal sealed class KeyRotator(Cluster cluster, RequestExchange requests, TimeSpan requestTimeout)
{
    private static readonly ulong Type = RequestExchange.TypeOf("gossip: keys");

    /// <summary>
    /// How long a change that has begun keeps others from beginning. Its next step comes within one timeout of the answers to the last one.
    /// </summary>
    private readonly TimeSpan _patience = 3 * requestTimeout;

    private readonly Lock _gate = new();

    /// <summary>A hash of the key that members change to now, as far as this one knows, and when it was told last.</summary>
    private (byte[] Hash, long Told)? _underWay;

    private enum Step : byte
    {
        /// <summary>Adds the key.</summary>
        Install,

        /// <summary>Encrypts with the key.</summary>
        Use,

        /// <summary>Removes all keys but this one.</summary>
        Keep,

        /// <summary>Removes the key again.</summary>
        Remove,
    }

    /// <summary>Follows the changes of other members from now on.</summary>
    public void Listen() => requests.Handlers.TryAdd(Type, (request, asker, _) =>
    {
        if (!requests.IsTrusted(asker))
        {
            throw new InvalidOperationException($"{asker.Name} may not change the key: it has left, or a key was removed since it connected.");
        }

        Take((Step)request.Span[0], request.Span[1..]);
        return ValueTask.FromResult(new byte[RequestExchange.AnswerHeaderLength].AsMemory());
    });

    /// <summary>Changes the key on all members.</summary>
    public async Task<KeyRotation> RotateAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken)
    {
        // After a change that came half way, some members encrypt with the key already, so no other can do without it.
        bool isRepeated = cluster.Context.Options.Keyring!.Contains(key.Span);
        List<RequestFailedException> failures = await AskAllAsync(Step.Install, key, cancellationToken);
        if (failures.Count > 0)
        {
            if (!isRepeated)
            {
                await AskAllAsync(Step.Remove, key, cancellationToken);
            }

            return new KeyRotation(KeyRotationStage.Unchanged, failures);
        }

        failures = await AskAllAsync(Step.Use, key, cancellationToken);
        if (failures.Count > 0)
        {
            return new KeyRotation(KeyRotationStage.Installed, failures);
        }

        failures = await AskAllAsync(Step.Keep, key, cancellationToken);
        return new KeyRotation(failures.Count > 0 ? KeyRotationStage.Used : KeyRotationStage.Complete, failures);
    }

    /// <summary>Asks all live members, also those that have no messenger and so cannot follow.</summary>
    private async Task<List<RequestFailedException>> AskAllAsync(Step step, ReadOnlyMemory<byte> key, CancellationToken cancellationToken)
    {
        // This node is asked last: once it has removed a key, further requests have to wait for new links.
        Member[] members = [.. cluster.Members.OrderBy(member => member.Name == cluster.LocalMember.Name)];
        RequestFailedException?[] outcomes = await Task.WhenAll(members.Select(member => AskAsync(member, step, key, cancellationToken)));
        return [.. outcomes.OfType<RequestFailedException>()];
    }

    private async Task<RequestFailedException?> AskAsync(Member member, Step step, ReadOnlyMemory<byte> key, CancellationToken cancellationToken)
    {
        byte[] request = new byte[RequestExchange.RequestHeaderLength + 1 + key.Length];
        request[RequestExchange.RequestHeaderLength] = (byte)step;
        key.CopyTo(request.AsMemory(RequestExchange.RequestHeaderLength + 1));
        try
        {
            await requests.AskAsync(member, Type, request, cancellationToken, isSecret: true);
            return null;
        }
        catch (RequestFailedException failure)
        {
            return failure;
        }
    }

    private void Take(Step step, ReadOnlySpan<byte> key)
    {
        Keyring keyring = cluster.Context.Options.Keyring ?? throw new InvalidOperationException("This member has no keyring.");
        Follow(step, key);
        switch (step)
        {
            case Step.Install:
                keyring.Add(key);
                break;
            case Step.Use:
                // A member that has joined since the first step does not have it yet.
                keyring.Add(key);
                keyring.Use(key);
                break;
            case Step.Keep:
                foreach (byte[] other in keyring.GetKeys())
                {
                    if (!key.SequenceEqual(other))
                    {
                        keyring.Remove(other);
                    }
                }

                break;
            case Step.Remove when !key.SequenceEqual(keyring.GetPrimaryKey()):
                keyring.Remove(key);
                break;
        }
    }

    /// <summary>
    /// Follows one change at a time. Of two that begin together, each would otherwise remove the key of the other one, and divide the cluster.
    /// </summary>
    private void Follow(Step step, ReadOnlySpan<byte> key)
    {
        byte[] hash = SHA256.HashData(key);
        lock (_gate)
        {
            bool isOther = _underWay is { } underWay && !hash.SequenceEqual(underWay.Hash) && cluster.Context.Time.GetElapsedTime(underWay.Told) < _patience;
            if (isOther && step != Step.Remove)
            {
                throw new InvalidOperationException("The cluster changes to another key at the moment.");
            }

            if (!isOther)
            {
                _underWay = step is Step.Keep or Step.Remove ? null : (hash, cluster.Context.Time.GetTimestamp());
            }
        }
    }
}
