namespace Gossip.PackagingTests.Blazor;

/// <summary>Microsoft's Blazor template with accounts, to which a cart, a cached page, a chat and the one line are added.</summary>
internal static class StoreApplication
{
    private const string Services = """
        builder.AddGossip();
        builder.Services.AddSession();
        builder.Services.AddOutputCache();

        // For Gossip:Registry=database.
        builder.Services.AddSingleton(Microsoft.Data.Sqlite.SqliteFactory.Instance.CreateDataSource(connectionString));
        """;

    /// <summary>A file stands for the table of prices.</summary>
    private const string Pages = """
        app.UseSession();
        app.UseOutputCache();
        app.MapHealthChecks("/health");
        app.MapHub<Chat>("/chat", options => options.AllowStatefulReconnects = true);
        app.MapGet("/cart/add", async (HttpContext context) =>
        {
            await context.Session.LoadAsync();
            int items = (context.Session.GetInt32("items") ?? 0) + 1;
            context.Session.SetInt32("items", items);
            return $"{context.User.Identity!.Name} has {items} items, says {Environment.ProcessId}";
        }).RequireAuthorization();
        app.MapGet("/prices", () => File.ReadAllTextAsync("price.txt")).CacheOutput(page => page.Tag("prices").Expire(TimeSpan.FromHours(1)));
        app.MapPut("/prices/{price}", async (string price, Microsoft.AspNetCore.OutputCaching.IOutputCacheStore pages) =>
        {
            await File.WriteAllTextAsync("price.txt", price);
            await pages.EvictByTagAsync("prices", CancellationToken.None);
        });
        """;

    private const string Hub = """
        using Microsoft.AspNetCore.SignalR;

        public class Chat : Hub
        {
            public Task Say(string text) => Clients.All.SendAsync("said", text);
        }
        """;

    private const string ChatPage = """
        <script src="signalr.min.js"></script>
        <script>
          const heard = [], hub = new signalR.HubConnectionBuilder().withUrl("chat").withAutomaticReconnect().withStatefulReconnect().build();
          hub.on("said", text => heard.push(text));
          hub.start();
        </script>
        """;

    private static readonly Lazy<Task<string>> s_published = new(PublishAsync);

    /// <summary>The folder with Store.dll. The application is created and published once.</summary>
    public static Task<string> Published => s_published.Value;

    private static async Task<string> PublishAsync()
    {
        string workspace = await LocalFeed.CreateWorkspaceAsync("blazor");
        string source = Path.Combine(workspace, "Store"), published = Path.Combine(workspace, "published");
        await LocalFeed.DotnetAsync("new", "blazor", "--auth", "Individual", "--name", "Store", "--output", source, "--no-restore", "--no-update-check");
        string reference = $"""<ItemGroup><PackageReference Include="Gossip.AspNetCore" Version="{LocalFeed.Version}" /></ItemGroup>""";
        await InsertAsync(Path.Combine(source, "Store.csproj"), reference, before: "</Project>");
        await InsertAsync(Path.Combine(source, "Program.cs"), Services, before: "var app = builder.Build();");
        await InsertAsync(Path.Combine(source, "Program.cs"), Pages, before: "app.MapStaticAssets();");
        await InsertAsync(
            Path.Combine(source, "Components", "Pages", "Counter.razor"), """<p id="circuit">@(RendererInfo.IsInteractive ? Environment.ProcessId : "")</p>""", before: "<h1>");
        await InsertAsync(
            Path.Combine(source, "Components", "Pages", "Counter.razor"),
            "[PersistentState] public int Count { get => currentCount; set => currentCount = value; }",
            before: "private int currentCount");
        await File.WriteAllTextAsync(Path.Combine(source, "Chat.cs"), Hub);
        await File.WriteAllTextAsync(Path.Combine(source, "wwwroot", "chat.html"), ChatPage);
        File.Copy(Path.Combine(LocalFeed.Root, "docs", "samples", "Shop", "wwwroot", "signalr.min.js"), Path.Combine(source, "wwwroot", "signalr.min.js"));

        // Compressing Bootstrap and analyzing the template would double the time.
        await LocalFeed.DotnetAsync("publish", source, "--output", published, "-p:CompressionEnabled=false", "-p:RunAnalyzers=false");
        return published;
    }

    private static async Task InsertAsync(string file, string text, string before)
    {
        string content = await File.ReadAllTextAsync(file);
        Assert.That(content, Does.Contain(before), "the template has changed");
        await File.WriteAllTextAsync(file, content.Replace(before, $"{text}\n{before}", StringComparison.Ordinal));
    }
}
