using System.Diagnostics;

namespace Gossip.PackagingTests;

/// <summary>What <c>dotnet new gossip-web</c> creates from the packages.</summary>
public sealed class TemplateTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Test]
    [Category("Long")]
    public async Task Instances_of_a_new_application_find_each_other_and_say_goodbye()
    {
        string folder = TemporaryFolder.Create("template");
        string feed = await LocalFeed.FolderAsync();
        await File.WriteAllTextAsync(
            Path.Combine(folder, "nuget.config"), $"""<configuration><packageSources><add key="local" value="{feed}" /></packageSources></configuration>""");
        string[] hive = ["--debug:custom-hive", Path.Combine(folder, "hive")];
        string application = Path.Combine(folder, "MyShop");
        await LocalFeed.DotnetAsync(["new", "install", Path.Combine(feed, "Gossip.Templates.0.1.0.nupkg"), .. hive]);
        await LocalFeed.DotnetAsync(["new", "gossip-web", "--name", "MyShop", "--output", application, .. hive]);

        // Not into the packages of this machine: there, the next version with the same number would not replace them.
        await LocalFeed.DotnetAsync("build", application, "--output", Path.Combine(folder, "bin"), $"-p:RestorePackagesPath={Path.Combine(folder, "packages")}");

        await using ChildProcess first = Start(folder, "first", seed: "");
        string listens = await first.Output.WaitForAsync(line => line.Contains("first listens on ", StringComparison.Ordinal), Patience, "the first listens");
        string address = listens.Split("listens on ")[1].Split(';')[0];
        await using ChildProcess second = Start(folder, "second", address);

        const string Web = "Now listening on: ";
        string url = (await second.Output.WaitForAsync(line => line.Contains(Web, StringComparison.Ordinal), Patience, "the second answers requests")).Split(Web)[1];
        using var client = new HttpClient();
        string answer = "";
        for (long start = Stopwatch.GetTimestamp(); !answer.EndsWith(" 2 instances.", StringComparison.Ordinal) && Stopwatch.GetElapsedTime(start) < Patience;)
        {
            await Task.Delay(50);
            answer = await client.GetStringAsync(new Uri(url));
        }

        Assert.That(answer, Is.EqualTo("second is one of 2 instances."));
        Assert.That(Directory.GetFiles(Path.Combine(folder, "second")).Select(Path.GetFileName), Is.SupersetOf(Directory.GetFiles(Path.Combine(folder, "first")).Select(Path.GetFileName)));

        await second.SignalAsync("TERM");
        Assert.That(await second.ExitAsync(Patience), Is.Zero);
        await first.Output.WaitForAsync(line => line.EndsWith(" second left", StringComparison.Ordinal), Patience, "the first sees that the second left");
    }

    private static ChildProcess Start(string folder, string name, string seed)
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(folder, "bin", "MyShop.dll"), "--urls", "http://127.0.0.1:0"])
        {
            WorkingDirectory = Path.Combine(folder, "MyShop"),
        };
        start.Environment["ASPNETCORE_ENVIRONMENT"] = "Development";
        start.Environment["Gossip__NodeName"] = name;
        start.Environment["Gossip__BindEndPoints"] = "127.0.0.1:0";
        start.Environment["Gossip__Seeds"] = seed;
        start.Environment["KeyFolder"] = Path.Combine(folder, name);
        return ChildProcess.Start(start);
    }
}
