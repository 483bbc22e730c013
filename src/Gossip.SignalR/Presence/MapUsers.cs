using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Messaging;

namespace Gossip.SignalR.Presence;

/// <summary>Keeps the users in a replicated map, in entries that their server owns. The key is the name of the server, a line feed and the user.</summary>
internal sealed class MapUsers(IMessengerAccessor messengers) : ISharedUsers
{
    /// <inheritdoc />
    public async Task AddAsync(string user)
    {
        Messenger messenger = await messengers.WaitUntilStartedAsync();
        if (KeyOf(messenger, user) is { } key)
        {
            await Map(messenger).SetOwnedAsync(key, "");
        }
    }

    /// <inheritdoc />
    public async Task RemoveAsync(string user)
    {
        Messenger messenger = await messengers.WaitUntilStartedAsync();
        if (KeyOf(messenger, user) is { } key)
        {
            await Map(messenger).RemoveAsync(key);
        }
    }

    /// <inheritdoc />
    public async IAsyncEnumerable<SharedUserChange> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Messenger messenger = await messengers.WaitUntilStartedAsync(cancellationToken);
        await foreach (MapChange<string> change in Map(messenger).WatchAsync(cancellationToken))
        {
            int end = change.Key.IndexOf('\n', StringComparison.Ordinal);
            if (end > 0)
            {
                yield return new SharedUserChange(change.Key[(end + 1)..], change.Key[..end], !change.IsRemoved);
            }
        }
    }

    private static ReplicatedMap<string> Map(Messenger messenger) => messenger.Map<string>("signalr/users");

    /// <summary>The key, or <see langword="null"/> if the map does not take it.</summary>
    private static string? KeyOf(Messenger messenger, string user)
    {
        string key = $"{messenger.Cluster.LocalMember.Name}\n{user}";
        return Encoding.UTF8.GetByteCount(key) <= Messenger.MaximumNameLength ? key : null;
    }
}
