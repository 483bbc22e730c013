using System.Diagnostics;
using System.Security.Cryptography;
using Gossip.PackagingTests.Blazor;

namespace Gossip.PackagingTests;

/// <summary>The one line, the template and the tool on a machine that has only the runtimes of .NET 11.</summary>
[Category("Long")]
[Category("Release")]
public sealed class Dotnet11Tests
{
    [Test, RequiresPeer("/usr/sbin/nginx", Package = "nginx")]
    public async Task A_Blazor_page_a_login_and_a_cart_outlive_their_instance()
    {
        string folder = await StoreApplication.Published;
        (string, string)[] variables =
        [
            await Dotnet11.VariableAsync(),
            ("DOTNET_ROLL_FORWARD", "Major"), // Microsoft's template does not ask for it
            ("ASPNETCORE_ENVIRONMENT", "Production"),
            ("GOSSIP_KEY", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))),
            ("Gossip__Registry", TemporaryFolder.Create("registry")),
        ];
        await using Chromium counter = await Chromium.StartAsync(), shop = await Chromium.StartAsync();
        await using var nginx = new Nginx();
        var pages = new OpenPages(counter, shop);
        var customer = new Customer(shop, "eve@example.com");

        await using WebInstance old = Start();
        await old.WaitUntilReadyAsync();
        await Dotnet11.AssertRunsAsync(old);
        await nginx.BalanceAsync([old]);
        await customer.RegisterAsync(nginx.Address);
        await customer.LogInAsync(nginx.Address);
        await customer.AddItemAsync(nginx.Address);
        await pages.OpenAsync(nginx.Address);
        await pages.ClickAsync();

        await using WebInstance next = Start();
        await next.WaitUntilReadyAsync();
        await nginx.BalanceAsync([next]);
        await old.StopAsync();

        await pages.WaitForCircuitAsync(otherThan: old.Process.Id);
        Assert.That(await pages.ClickAsync(), Is.EqualTo(2), "a reload would count from 0 again");
        await pages.ChatAsync();
        Assert.That(await customer.AddItemAsync(nginx.Address), Is.EqualTo(next.Process.Id));

        WebInstance Start() => new(Path.Combine(folder, "Store"), folder, TemporaryFolder.Create("home"), variables);
    }

    [Test]
    public async Task The_application_of_the_template_starts()
    {
        string folder = await LocalFeed.CreateWorkspaceAsync("template");
        string template = Path.Combine(await LocalFeed.FolderAsync(), $"Gossip.Templates.{LocalFeed.Version}.nupkg");
        string application = Path.Combine(folder, "MyShop");
        string[] hive = ["--debug:custom-hive", Path.Combine(folder, "hive")];
        await LocalFeed.DotnetAsync(["new", "install", template, .. hive]);
        await LocalFeed.DotnetAsync(["new", "gossip-web", "--name", "MyShop", "--output", application, .. hive]);
        await LocalFeed.DotnetAsync("build", application, "--output", Path.Combine(folder, "bin"), "-p:RunAnalyzers=false");

        await using var instance = new WebInstance(
            Path.Combine(folder, "bin", "MyShop"),
            application,
            home: Path.Combine(folder, "home"),
            ("ASPNETCORE_ENVIRONMENT", "Development"),
            await Dotnet11.VariableAsync());

        await instance.WaitUntilReadyAsync();
        await Dotnet11.AssertRunsAsync(instance);
    }

    [Test]
    public async Task The_tool_simulates_a_cluster()
    {
        var start = new ProcessStartInfo(await ToolTests.InstallAsync(), ["simulate", "--nodes", "8", "--minutes", "1"]);
        (string name, string value) = await Dotnet11.VariableAsync();
        start.Environment[name] = value;

        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(start, Patience.Limit);

        Assert.That(exitCode, Is.Zero, errors);
        Assert.That(output, Is.Not.Empty);
    }
}
