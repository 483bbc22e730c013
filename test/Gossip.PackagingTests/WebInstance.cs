using System.Diagnostics;

namespace Gossip.PackagingTests;

/// <summary>A process of a web application that has its health checks at /health.</summary>
internal sealed class WebInstance : WebProcess
{
    /// <summary>Starts the process.</summary>
    /// <param name="program">The application's assembly, or its native binary.</param>
    /// <param name="folder">Its working directory.</param>
    /// <param name="home">The folder of its user. Instances with different ones are like instances on different machines.</param>
    /// <param name="variables">Its settings.</param>
    public WebInstance(string program, string folder, string home, params (string Name, string Value)[] variables)
        : this(new Uri($"http://{FreePort.Next()}"), program, folder, home, variables)
    {
    }

    private WebInstance(Uri url, string program, string folder, string home, (string Name, string Value)[] variables)
        : base($"{url}", Start(url, program, folder, home, variables))
    {
        Url = url;
    }

    /// <summary>Kills the process. The test's output gets its log.</summary>
    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await TestContext.Out.WriteLineAsync($"{Url}\n{Transcript}");
    }

    private static ChildProcess Start(Uri url, string program, string folder, string home, (string Name, string Value)[] variables)
    {
        string[] command = [.. program.EndsWith(".dll", StringComparison.Ordinal) ? ["dotnet"] : Array.Empty<string>(), program, "--urls", $"{url}"];
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = folder };
        start.Environment["HOME"] = start.Environment["LOCALAPPDATA"] = Directory.CreateDirectory(home).FullName;
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        return ChildProcess.Start(start);
    }
}
