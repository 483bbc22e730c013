using System.Globalization;

namespace Gossip.Caching.Tests.Distributed.Processes;

/// <summary>
/// Visitors count up in their sessions while real processes are replaced and killed. The environment variable GOSSIP_DEPLOYMENTS sets the number of
/// deployments, and GOSSIP_SEED repeats the choices of a run.
/// </summary>
[Category("Long")]
[NonParallelizable]
[Platform(Exclude = "Win", Reason = "Instances are stopped with a signal.")]
internal sealed class DeploymentTests
{
    [Test]
    public async Task No_count_is_wrong_through_deployments_with_kills([Values(2, 3)] int instances, [Seed] int seed)
    {
        int deployments = Setting("GOSSIP_DEPLOYMENTS") ?? 3;
        var random = new Random(seed);
        await using var farm = new Farm(instances);
        Visitor[] visitors = [.. Enumerable.Range(1, 6).Select(number => new Visitor($"visitor {number}", farm))];

        // This one comes only after each deployment, so its session is handed on without being written.
        using var rare = new Visitor("the rare visitor", farm);
        using var end = new CancellationTokenSource();
        Task visiting = Task.CompletedTask;
        try
        {
            await farm.FillAsync();
            await Task.WhenAll(visitors.Append(rare).Select(visitor => visitor.VisitAsync()));
            visiting = Task.WhenAll(visitors.Select(visitor => visitor.RunAsync(end.Token)));
            for (int deployment = 0; deployment < deployments; deployment++)
            {
                await farm.DeployAsync((Rollout)(deployment % 3), random);
                await rare.VisitAsync();
            }

            await end.CancelAsync();
            await visiting;
            TestContext.Out.WriteLine($"{deployments} deployments, {farm.Kills} kills, {visitors.Sum(visitor => visitor.Count)} counts");
            Assert.That(visitors.Append(rare).SelectMany(visitor => visitor.Faults), Is.Empty);
            Assert.That(rare.Count, Is.EqualTo(deployments + 1));
            Assert.That(visitors.Select(visitor => visitor.Count), Has.All.GreaterThan(1));
        }
        catch (Exception)
        {
            TestContext.Out.WriteLine(farm.Transcript);
            throw;
        }
        finally
        {
            await end.CancelAsync();
            await visiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Array.ForEach(visitors, visitor => visitor.Dispose());
        }
    }

    private static int? Setting(string name) => Environment.GetEnvironmentVariable(name) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}
