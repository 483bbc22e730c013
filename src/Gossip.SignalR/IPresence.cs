namespace Gossip.SignalR;

/// <summary>
/// Tells which users are connected to the hubs of any server. A user is a client's <c>Context.UserIdentifier</c>. Clients without one are not
/// counted. It knows the users of all servers of the application when the host has started. Changes on this server show immediately, and those on
/// other servers within a fraction of a second. The users of a server that ends without leaving are online until its failure is detected.
/// </summary>
public interface IPresence
{
    /// <summary>A snapshot of the users that are online, in no particular order.</summary>
    IReadOnlyCollection<OnlineUser> Users { get; }

    /// <summary>Whether a user is connected to any server.</summary>
    /// <param name="user">The identifier of the user.</param>
    bool IsOnline(string user);

    /// <summary>
    /// Watches who is online. The first results are the users that are online now. Then follows each change of a user or its servers; a user without
    /// servers has gone offline. Changes that come faster than they are read are merged for each user, so the last one is never missed.
    /// </summary>
    /// <param name="cancellationToken">Ends the watch with an <see cref="OperationCanceledException"/>.</param>
    /// <returns>The changes until the host has stopped.</returns>
    IAsyncEnumerable<OnlineUser> WatchAsync(CancellationToken cancellationToken = default);
}

/// <summary>A user and the servers to which it is connected.</summary>
public sealed class OnlineUser
{
    internal OnlineUser(string name, IReadOnlyList<string> servers)
    {
        Name = name;
        Servers = servers;
    }

    /// <summary>The identifier of the user.</summary>
    public string Name { get; }

    /// <summary>The names of the servers in the cluster (<see cref="Member.Name"/>). Empty if the user has gone offline.</summary>
    public IReadOnlyList<string> Servers { get; }

    /// <summary>Whether the user is connected to any server.</summary>
    public bool IsOnline => Servers.Count > 0;

    /// <inheritdoc />
    public override string ToString() => IsOnline ? $"{Name} on {string.Join(", ", Servers)}" : $"{Name} is offline";
}
