namespace Gossip.Tests.Documentation.Samples;

/// <summary>Coming, being there, going.</summary>
internal static class LifecycleSamples
{
    public static async Task<(JoinResult Joined, bool Heard)> StartJoinLeaveAsync(GossipOptions options, CancellationToken cancellationToken)
    {
        #region start, join, leave
        await using Cluster cluster = await Cluster.StartAsync(options with { NodeName = "web-1" }, cancellationToken);

        JoinResult joined = await cluster.JoinAsync(["10.0.0.5:7946", "db-1/10.0.0.6"], cancellationToken);
        foreach (JoinFailure failure in joined.Failures)
        {
            Console.WriteLine($"{failure.Address}: {failure.Error.Message}");
        }

        bool heard = await cluster.LeaveAsync(cancellationToken);
        #endregion
        return (joined, heard);
    }

    public static async Task<IEnumerable<string>> TagsAsync(GossipOptions options, CancellationToken cancellationToken)
    {
        #region tags
        options.Tags = new Dictionary<string, string> { ["role"] = "web", ["zone"] = "a" };
        await using Cluster cluster = await Cluster.StartAsync(options, cancellationToken);
        await cluster.ChangeTagsAsync(tags => tags["role"] = "leader", cancellationToken);
        Member[] leaders = [.. cluster.Members.Where(member => member.Tags.GetValueOrDefault("role") == "leader")];
        #endregion
        return leaders.Select(leader => leader.Name);
    }
}
