namespace Gossip.ChaosTests.Deployments;

/// <summary>The template's recipe for Compose, on a real engine.</summary>
[NonParallelizable]
[Category("Release")]
internal sealed class ComposeTests : ChaosTest
{
    [TestCase("", TestName = "The_recipe_keeps_sessions_and_logins")]
    [TestCase("cpus: 0.25, mem_limit: 256m", TestName = "The_recipe_keeps_sessions_and_logins_with_a_quarter_of_a_core")]
    public async Task The_recipe_keeps_sessions_and_logins(string limits)
    {
        ComposeProject project = await CreateAsync(limits);
        var crowd = new Crowd(project);

        await PlayAsync("first start", project.StartAsync);
        Assert.That(project.Instances, Has.Length.EqualTo(3));
        Assert.That(project.Transcript, Does.Not.Contain("warn: Gossip").And.Not.Contain("FileSystemXmlRepository"));
        Assert.That(await PlayAsync("a kill", project.KillOldestAsync), Is.Zero, "failed requests");
        Assert.That(project.Transcript, Does.Not.Contain("fail: "));
        await PlayAsync("scaling out", () => project.ScaleAsync(3));
        string[] former = [.. project.Instances.Select(instance => instance.Name)];
        await PlayAsync("update", project.UpdateAsync);
        Assert.That(project.Instances.Select(instance => instance.Name).Except(former).Count(), Is.EqualTo(3));
        await PlayAsync("restart", project.RestartAsync);
        Assert.That(await PlayAsync("scaling in", () => project.ScaleAsync(1)), Is.Zero, "failed requests");

        async Task<int> PlayAsync(string name, Func<Task> step)
        {
            (int answered, int failed) = await crowd.WatchAsync(step);
            await project.ReadLogsAsync();
            Measured($"{name}: {answered} requests answered, {failed} failed");
            Assert.That(crowd.Complaints, Is.Empty, name);
            Assert.That(project.Transcript.Split('\n').Where(IsError), Is.Empty, name);
            return failed;
        }
    }

    [Test]
    public async Task With_only_seeds_an_update_loses_sessions()
    {
        ComposeProject project = await CreateAsync("environment: { Gossip__Registry: '', Gossip__Seeds: web }");
        var crowd = new Crowd(project);
        await crowd.WatchAsync(project.StartAsync);
        int before = crowd.Complaints.Count;

        await crowd.WatchAsync(project.UpdateAsync);

        Assert.That(crowd.Complaints.Skip(before), Has.Some.Contains("session has 1 after"));
    }

    /// <summary>
    /// The framework logs each probe of an unready instance as an error. In an update, a new one is unready until it has read that the
    /// old ones have removed their entries.
    /// </summary>
    private static bool IsError(string line) =>
        line.StartsWith("fail: ", StringComparison.Ordinal) && !line.Contains("DefaultHealthCheckService[103]", StringComparison.Ordinal);

    private async Task<ComposeProject> CreateAsync(string settings)
    {
        Engine engine = Keep(new Engine());
        await engine.StartAsync();
        ComposeProject project = Keep(new ComposeProject(engine));
        await project.WriteAsync(settings);
        return project;
    }
}
