using System.Text;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Tags and metadata travel as one, and leave each other alone.</summary>
public sealed class TagTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(1);

    [Test]
    public void Tags_and_metadata_of_the_options_reach_the_others()
    {
        using VirtualCluster cluster = StartTagged();

        Assert.That(Seen(cluster), Is.EqualTo("role=web zone=a | mine"));
    }

    [Test]
    public void New_metadata_leaves_the_tags()
    {
        using VirtualCluster cluster = StartTagged();

        cluster.Run(() => cluster.Nodes[0].Cluster.UpdateMetadataAsync("new"u8.ToArray()));
        cluster.Run(() => cluster.Nodes[0].Cluster.ChangeMetadataAsync(before => (byte[])[.. before.Span, .. "er"u8]));

        Assert.That(cluster.RunUntil(() => Seen(cluster) == "role=web zone=a | newer", Enough), Seen(cluster));
    }

    [Test]
    public void New_tags_leave_the_metadata()
    {
        using VirtualCluster cluster = StartTagged();

        cluster.Run(() => cluster.Nodes[0].Cluster.ChangeTagsAsync(tags => tags["role"] = "leader"));
        Assert.That(cluster.RunUntil(() => Seen(cluster) == "role=leader zone=a | mine", Enough), Seen(cluster));

        cluster.Run(() => cluster.Nodes[0].Cluster.ChangeTagsAsync(tags => tags.Clear()));
        Assert.That(cluster.RunUntil(() => Seen(cluster) == " | mine", Enough), Seen(cluster));
    }

    [Test]
    public void Concurrent_changes_of_tags_and_metadata_do_not_undo_each_other()
    {
        using VirtualCluster cluster = StartTagged();
        Cluster node = cluster.Nodes[0].Cluster;

        cluster.Run(() => Task.WhenAll(
            node.ChangeTagsAsync(tags => tags["role"] = "db"),
            node.UpdateMetadataAsync("new"u8.ToArray()),
            node.ChangeTagsAsync(tags => tags["zone"] = "b")));

        Assert.That(cluster.RunUntil(() => Seen(cluster) == "role=db zone=b | new", Enough), Seen(cluster));
    }

    [Test]
    public void Metadata_that_is_tags_itself_replaces_them()
    {
        using VirtualCluster cluster = StartTagged();

        cluster.Run(() => cluster.Nodes[0].Cluster.UpdateMetadataAsync((byte[])[0xFF, 0x81, 0xA1, .. "k"u8, 0xA1, .. "v"u8]));

        Assert.That(cluster.RunUntil(() => Seen(cluster) == "k=v | ", Enough), Seen(cluster));
    }

    [Test]
    public void Tags_and_metadata_that_do_not_fit_together_are_refused()
    {
        using VirtualCluster cluster = StartTagged();
        Cluster node = cluster.Nodes[0].Cluster;
        const int tags = 18;

        cluster.Run(() => node.UpdateMetadataAsync(new byte[512 - tags]));

        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Run(() => node.UpdateMetadataAsync(new byte[513 - tags])));
        Assert.Throws<ArgumentOutOfRangeException>(() => cluster.Run(() => node.ChangeTagsAsync(all => all["zone"] = "aa")));
        Assert.That((node.LocalMember.Tags["zone"], node.LocalMember.Metadata.Length), Is.EqualTo(("a", 512 - tags)));
    }

    private static VirtualCluster StartTagged()
    {
        var cluster = new VirtualCluster(seed: 1);
        cluster.AddNode(configure: options => options with
        {
            Tags = new Dictionary<string, string> { ["role"] = "web", ["zone"] = "a" },
            Metadata = "mine"u8.ToArray(),
        });
        VirtualNode other = cluster.AddNode();
        cluster.Run(() => other.JoinAsync(cluster.Nodes[0]));
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        return cluster;
    }

    private static string Seen(VirtualCluster cluster) => cluster.Nodes[1].Cluster.TryGetMember(cluster.Nodes[0].Name, out Member? member)
        ? $"{string.Join(' ', member.Tags.Select(tag => $"{tag.Key}={tag.Value}"))} | {Encoding.UTF8.GetString(member.Metadata.Span)}"
        : "unknown";
}
