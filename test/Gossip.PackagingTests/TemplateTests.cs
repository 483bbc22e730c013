namespace Gossip.PackagingTests;

/// <summary>What <c>dotnet new gossip-web</c> creates from the packages.</summary>
public sealed class TemplateTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Test]
    [Category("Long")]
    public async Task Instances_of_a_new_application_find_each_other_and_say_goodbye()
    {
        string folder = await LocalFeed.CreateWorkspaceAsync("template");
        string feed = await LocalFeed.FolderAsync();
        string[] hive = ["--debug:custom-hive", Path.Combine(folder, "hive")];
        string application = Path.Combine(folder, "MyShop");
        await LocalFeed.DotnetAsync(["new", "install", Path.Combine(feed, $"Gossip.Templates.{LocalFeed.Version}.nupkg"), .. hive]);
        await LocalFeed.DotnetAsync(["new", "gossip-web", "--name", "MyShop", "--output", application, .. hive]);

        await LocalFeed.DotnetAsync("build", application, "--output", Path.Combine(folder, "bin"));

        await using WebInstance first = Start(folder), second = Start(folder);
        using var client = new HttpClient();
        foreach (WebInstance instance in new[] { first, second })
        {
            await instance.WaitUntilReadyAsync();
            await Eventually.Async(async () => (await client.GetStringAsync(instance.Url)).EndsWith(" is one of 2 instances.", StringComparison.Ordinal));
        }

        if (OperatingSystem.IsLinux())
        {
            string[] mapped = await File.ReadAllLinesAsync($"/proc/{first.Process.Id}/maps");
            Assert.That(mapped.Where(line => line.EndsWith("/Gossip.dll", StringComparison.Ordinal)), Is.Not.Empty.And.All.Contains("/runtimes/linux-"));
        }

        string name = (await client.GetStringAsync(second.Url)).Split(' ')[0];
        await second.Process.SignalAsync("TERM");
        Assert.That(await second.Process.ExitAsync(Patience), Is.Zero);
        await first.Process.Output.WaitForAsync(line => line.EndsWith($" {name} left", StringComparison.Ordinal), Patience, "the first sees that the second left");
    }

    private static WebInstance Start(string folder) =>
        new(Path.Combine(folder, "bin", "MyShop.dll"), Path.Combine(folder, "MyShop"), home: Path.Combine(folder, "home"), ("ASPNETCORE_ENVIRONMENT", "Development"));
}
