using System.Diagnostics;

namespace Gossip.TestSupport.Processes;

/// <summary>
/// The Go program in test/peers/memberlist-peer, built once for all tests, offline, with the memberlist that Debian packages as
/// source.
/// </summary>
internal static class MemberlistProgram
{
    // Without a cache, Go builds its own standard library first.
    private static readonly TimeSpan s_buildTime = TimeSpan.FromMinutes(10);
    private static readonly Lazy<Task<string>> s_build = new(BuildAsync);

    /// <summary>Where the source of memberlist is: unpacked by test/peers/install, or installed by the system.</summary>
    public static string GoPath =>
        Environment.GetEnvironmentVariable("GOSSIP_GOPATH") is { Length: > 0 } path ? path : "/usr/share/gocode";

    /// <summary>Builds the program, unless that has been done.</summary>
    /// <returns>Its path.</returns>
    public static Task<string> BuiltAsync() => s_build.Value;

    /// <summary>Starts the program.</summary>
    /// <param name="arguments">Its arguments.</param>
    public static async Task<ChildProcess> StartAsync(IEnumerable<string> arguments) => ChildProcess.Start(await s_build.Value, arguments);

    private static async Task<string> BuildAsync()
    {
        string folder = TemporaryFolder.Create("memberlist-peer");
        string program = Path.Combine(folder, "memberlist-peer");
        var start = new ProcessStartInfo("go", ["build", "-o", program, "."])
        {
            WorkingDirectory = Path.Combine(AppContext.BaseDirectory, "memberlist-peer"),
        };
        start.Environment["GO111MODULE"] = "off";
        start.Environment["GOPATH"] = GoPath;
        start.Environment["CGO_ENABLED"] = "0"; // needs no C compiler
        start.Environment["GOFLAGS"] = "-buildvcs=false"; // git refuses a clone that belongs to another user
        if (!await HasCacheAsync())
        {
            start.Environment["GOCACHE"] = Path.Combine(folder, "cache");
        }

        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(start, s_buildTime);
        Assert.That(exitCode, Is.Zero, $"go build: {output} {errors}");
        return program;
    }

    /// <summary>Whether this user has a cache that Go can write to. It makes all builds but the first one fast.</summary>
    private static async Task<bool> HasCacheAsync()
    {
        (_, string cache, _) = await ChildProcess.RunAsync("go", "env", "GOCACHE");
        try
        {
            if (Path.IsPathRooted(cache))
            {
                await File.Create(Path.Combine(Directory.CreateDirectory(cache).FullName, Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).DisposeAsync();
            }

            return Path.IsPathRooted(cache);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
