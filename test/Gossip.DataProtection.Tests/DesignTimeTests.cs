using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>The keys of a tool such as <c>dotnet ef</c>, which loads the application and may seed protected data.</summary>
internal sealed class DesignTimeTests : InstanceTest
{
    private string[] Warnings => [.. Hosts.Log.Lines.Where(line => line.Contains("This tool has protected", StringComparison.Ordinal))];

    [Test]
    public async Task A_tool_uses_the_keys_of_the_folder([Values("Development", "Production")] string environment)
    {
        IHost instance = await StartAsync("a");
        string cookie = instance.Protect("user");

        IHost tool = BuildTool(environment);

        Assert.That(tool.Read(cookie), Is.EqualTo("user"));
        Assert.That(instance.Read(tool.Protect("seed")), Is.EqualTo("seed"));
        Assert.That(KeyFilesOf("a"), Has.Length.EqualTo(1));
        Assert.That(Warnings, Is.Empty);
    }

    [Test]
    public async Task A_tool_that_protects_nothing_is_silent([Values("Development", "Production")] string environment)
    {
        string foreign = (await StartAsync("b")).Protect("user");
        IHost tool = BuildTool(environment);

        await tool.StartAsync();

        Assert.That(tool.Read(foreign), Is.Null);
        Assert.That(tool.Keys(), Has.Length.EqualTo(1), "the start has made a key");
        Assert.That(Directory.Exists(FolderOf("a")), Is.False);
        Assert.That(Warnings, Is.Empty);
    }

    [Test]
    public async Task In_Development_a_new_key_is_saved_when_it_first_protects_something()
    {
        IHost tool = BuildTool("Development");

        string[] seeded = [tool.Protect("first"), tool.Protect("second")];

        Assert.That(KeyFilesOf("a"), Is.EqualTo(new[] { FileOf("a", tool.Keys().Single()) }));
        Assert.That(seeded.Select((await StartAsync("a")).Read), Is.EqualTo(["first", "second"]));
        Assert.That(Warnings, Is.Empty);
    }

    [Test]
    public void Elsewhere_nothing_is_written_and_each_run_warns_once([Values("Staging", "Production")] string environment)
    {
        for (int run = 1; run <= 2; run++)
        {
            IHost tool = BuildTool(environment);

            Assert.That(tool.Read(tool.Protect("first")), Is.EqualTo("first"));
            tool.Protect("second");

            Assert.That(Warnings, Has.Length.EqualTo(run).And.All.Contains(FolderOf("a")).And.All.Contains("in the running application"));
            Assert.That(Directory.Exists(FolderOf("a")), Is.False);
        }
    }

    [Test]
    public void If_saving_fails_the_tool_succeeds_with_a_warning()
    {
        File.WriteAllText(FolderOf("a"), "a file in place of the folder");
        IHost tool = BuildTool("Development");

        Assert.That(tool.Read(tool.Protect("first")), Is.EqualTo("first"));
        tool.Protect("second");

        Assert.That(Warnings.Single(), Does.Contain($"Make the folder '{FolderOf("a")}' writable"));
    }

    private IHost BuildTool(string environment)
    {
        IHost tool = Build("a", protection => protection.Services.AddGossip().ConfigureHosting(hosting => hosting.DesignTime = true));
        tool.Services.GetRequiredService<IHostEnvironment>().EnvironmentName = environment;
        return tool;
    }
}
