namespace Gossip.RepositoryTests.Source;

/// <summary>The GitHub workflow repeats the list of parts, and would silently skip a new one.</summary>
public sealed class WorkflowTests
{
    [Test]
    public void Every_part_of_the_check_has_a_job()
    {
        string[] parts = Repository.Read(".ci/stages").Split("\nparts=(")[1].Split(')')[0].Split(' ');
        string[] jobs = Repository.Read(".github/workflows/test.yml").Split("part: [")[1].Split(']')[0].Split(", ");

        Assert.That(jobs, Is.EquivalentTo(parts));
    }
}
