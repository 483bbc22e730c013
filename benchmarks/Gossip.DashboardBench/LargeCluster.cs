using System.Net;
using System.Runtime.CompilerServices;
using Gossip.Dashboard.Data;
using Gossip.Jobs;
using Gossip.Messaging;
using Gossip.Security;

namespace Gossip.DashboardBench;

/// <summary>A node with made-up members. Each question goes to the one real member.</summary>
internal sealed class LargeCluster : INode
{
    private readonly Messenger _asker;
    private readonly Member _asked;
    private readonly KeyValuePair<string, TimeSpan>[] _roundTrips;

    public LargeCluster(int members, Messenger asker, Member asked)
    {
        (_asker, _asked) = (asker, asked);
        Members = MemberSnapshot.Of(Enumerable.Range(1, members).Select(i => new Member($"shop-{i}", new IPEndPoint(i, 7946))));
        Neighbours = [.. Members.Skip(1)];
        _roundTrips = [.. Members.Select((member, i) => KeyValuePair.Create(member.Name, TimeSpan.FromMicroseconds(500 + i)))];
    }

    public bool IsRunning => true;

    public string ClusterName => "shop";

    public Keyring? Keyring => null;

    public Member Self => Members[0];

    public MemberSnapshot Members { get; }

    public IReadOnlyList<JobStatus> Jobs => [];

    public IReadOnlyList<Member> Neighbours { get; }

    public string? Messages => null;

    public MemberReport Report() => new(0, Neighbours.Count, _roundTrips);

    public async Task<MemberReport?> AskAsync(Member member, CancellationToken cancellationToken) =>
        await _asker.AskForReportAsync(_asked, cancellationToken) is null ? null : Report();

    public async IAsyncEnumerable<NodeEvent> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, cancellationToken);
        yield break;
    }
}
