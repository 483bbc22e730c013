using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(
    new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });

// In Development, this program is the front: a proxy, which starts three instances. Elsewhere, your platform does both.
bool isStartedByFront = args is ["instance", ..];
CancellationToken stop = isStartedByFront ? EndWithFront.Watch() : CancellationToken.None;

// Hot reload changes only the process that "dotnet watch" has started, so that one must serve the pages itself.
bool isWatched = Environment.GetEnvironmentVariable("DOTNET_WATCH") == "1";
if (isWatched)
{
    Console.WriteLine("Under 'dotnet watch', the shop is one instance, which shows your edits. For three instances, use 'dotnet run'.");
    builder.Logging.AddFilter("Microsoft.Hosting.Lifetime", LogLevel.Information);
}

bool isFront = !isStartedByFront && !isWatched && builder.Configuration.GetValue("Front", builder.Environment.IsDevelopment());
await (isFront ? Front.RunAsync(builder, args) : Instance.RunAsync(builder, stop));
