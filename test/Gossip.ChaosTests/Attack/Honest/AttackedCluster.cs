using System.Net;
using Gossip.ChaosTests.Attack.Checks;
using Gossip.ChaosTests.Attack.Detour;
using Gossip.ChaosTests.Attack.Protection;

namespace Gossip.ChaosTests.Attack.Honest;

/// <summary>The victim, two members beside it, and one whose path to all others is hostile.</summary>
internal sealed class AttackedCluster : IAsyncDisposable
{
    private const int Direct = 2;

    private static readonly TimeSpan s_joinTime = TimeSpan.FromSeconds(20);

    private int _guests;

    private AttackedCluster(IProtection protection, int seed)
    {
        Protection = protection;
        Path = new HostilePath(protection, seed);
    }

    /// <summary>How it is protected.</summary>
    public IProtection Protection { get; }

    /// <summary>The path to <see cref="Detoured"/>.</summary>
    public HostilePath Path { get; }

    /// <summary>The node that is attacked.</summary>
    public Victim Victim { get; private set; } = null!;

    /// <summary>The members whose path to the victim is their own.</summary>
    public IReadOnlyList<HonestMember> Members { get; private set; } = [];

    /// <summary>The member at the end of the hostile path.</summary>
    public HonestMember Detoured { get; private set; } = null!;

    /// <summary>The messages that honest members send.</summary>
    public MessageLedger Ledger { get; } = new();

    /// <summary>What did not hold.</summary>
    public Findings Findings { get; } = new();

    /// <summary>Starts all of them and waits until they know each other.</summary>
    /// <param name="protection">How the cluster is protected.</param>
    /// <param name="seed">The seed of the path's choices.</param>
    public static async Task<AttackedCluster> StartAsync(IProtection protection, int seed)
    {
        var cluster = new AttackedCluster(protection, seed);
        try
        {
            await cluster.StartAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a member that has not joined yet.</summary>
    public Task<HonestMember> StartGuestAsync() => StartMemberAsync(Protection.Protect($"guest-{Interlocked.Increment(ref _guests)}"));

    /// <summary>Where one of the permanent nodes listens.</summary>
    public IPEndPoint DrawEndPoint(Random random) =>
        random.GetItems([Victim.EndPoint, Detoured.EndPoint, .. Members.Select(member => member.EndPoint)], 1)[0];

    /// <summary>What keeps the permanent nodes from holding each other for alive. Empty when nothing does.</summary>
    public async Task<string> FindDissentAsync()
    {
        try
        {
            return await CompareViewsAsync();
        }
        catch (Exception e) when (e is IOException or AssertionException)
        {
            return $"the victim does not tell its members: {e.Message}";
        }
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        if (Victim is not null)
        {
            await Victim.DisposeAsync();
        }

        await Task.WhenAll(Members.Append(Detoured).OfType<HonestMember>().Select(member => member.DisposeAsync().AsTask()));
        await Path.DisposeAsync();
    }

    private async Task<string> CompareViewsAsync()
    {
        string[] names = [Victim.Name, Detoured.Name, .. Members.Select(member => member.Name)];
        string[] seenByVictim = [.. (await Victim.MembersAsync()).Where(member => member.GetProperty("state").GetString() == "alive")
            .Select(member => member.GetProperty("name").GetString()!)];
        return string.Join("; ", new[] { (Victim.Name, Alive: seenByVictim) }
            .Concat(Members.Append(Detoured).Select(member => (member.Name, Alive: member.Cluster.Members
                .Where(other => other.State == MemberState.Alive).Select(other => other.Name).ToArray())))
            .Where(view => names.Except(view.Alive).Any())
            .Select(view => $"{view.Name} misses {string.Join(", ", names.Except(view.Alive))}"));
    }

    private async Task StartAsync()
    {
        Victim = await Victim.StartAsync(Protection, Ledger, Findings);
        Members = await Task.WhenAll(Enumerable.Range(1, Direct).Select(number => StartMemberAsync(Protection.Protect(HonestMember.DirectName(number)))));

        IPEndPoint detoured = FreePort.Next();
        Detoured = await StartMemberAsync(Protection.Protect("detoured", detoured.Port, transport => new DetouredTransport(transport)) with
        {
            AdvertiseEndPoint = HostilePath.StandInOf(detoured),
        });
        Path.Include(detoured);
        Path.Include(Victim.EndPoint);
        foreach (HonestMember member in Members)
        {
            Path.Include(member.EndPoint);
        }

        foreach (HonestMember member in Members.Append(Detoured))
        {
            await member.Cluster.JoinAsync([Victim.Address]);
        }

        await Eventually.Async(async () => (await FindDissentAsync()).Length == 0, s_joinTime, "all know each other before the attack");
    }

    // They exchange their whole state often, so that even a short attack meets it.
    private Task<HonestMember> StartMemberAsync(GossipOptions options) =>
        HonestMember.StartAsync(options with { PushPullInterval = TimeSpan.FromSeconds(2) }, Ledger, Findings);
}
