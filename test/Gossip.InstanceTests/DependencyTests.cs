using Gossip.InstanceTests.Dependencies;

namespace Gossip.InstanceTests;

/// <summary>Whatever a dependency does, the instances stay right and say what is wrong. <see cref="Drill"/> has the checks.</summary>
[Category("Medium")]
internal sealed class DependencyTests
{
    [Test]
    public Task Instances_outlast_a_fault_of_the_snapshot_folder([Values] DependencyFault fault) =>
        AssertPassesAsync(Dependency.SnapshotFolder, fault);

    [Test]
    public Task Instances_outlast_a_fault_of_the_file_of_a_map([Values] DependencyFault fault) =>
        AssertPassesAsync(Dependency.MapFile, fault);

    [Test]
    public Task Instances_outlast_a_fault_of_the_peer_file([Values] DependencyFault fault) => AssertPassesAsync(Dependency.PeerFile, fault);

    [Test]
    public Task Instances_outlast_a_fault_of_a_registry_in_a_folder([Values] DependencyFault fault) =>
        AssertPassesAsync(Dependency.FolderRegistry, fault);

    [TestCase(DependencyFault.Throws)]
    [TestCase(DependencyFault.Hangs)]
    [TestCase(DependencyFault.ComesBackEmpty)]
    [TestCase(DependencyFault.IsSlow)]
    [TestCase(DependencyFault.OneCallHangs)]
    public Task Instances_outlast_a_fault_of_DNS(DependencyFault fault) => AssertPassesAsync(Dependency.Dns, fault);

    private static async Task AssertPassesAsync(Dependency dependency, DependencyFault fault)
    {
        string trace = (await ExplorerProcess.ResultAsync($"drill {dependency} {fault}")).Replace('\t', '\n');
        Assert.That(trace.Split('\n')[^1], Is.EqualTo("passed"), trace);
    }
}
