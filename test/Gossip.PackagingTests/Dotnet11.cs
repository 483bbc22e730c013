using System.Runtime.InteropServices;

namespace Gossip.PackagingTests;

/// <summary>An installation that has only the runtimes of .NET 11. test/Dotnet11 assembles it from NuGet packages.</summary>
internal static class Dotnet11
{
    private static readonly string s_folder = Path.Combine(LocalFeed.Root, "artifacts", "dotnet-11");

    private static readonly Lazy<Task> s_assembled = new(
        () => LocalFeed.DotnetAsync("msbuild", "test/Dotnet11/Dotnet11.proj", "-restore", "-t:Assemble"));

    /// <summary>Returns the variable that leads a program's executable to this installation. It precedes DOTNET_ROOT.</summary>
    public static async Task<(string Name, string Value)> VariableAsync()
    {
        await s_assembled.Value;
        return ($"DOTNET_ROOT_{RuntimeInformation.ProcessArchitecture}".ToUpperInvariant(), s_folder);
    }

    /// <summary>Fails if a process has loaded another version of ASP.NET Core. Only Linux shows that.</summary>
    public static async Task AssertRunsAsync(WebInstance instance)
    {
        if (OperatingSystem.IsLinux())
        {
            string[] mapped = await File.ReadAllLinesAsync($"/proc/{instance.Process.Id}/maps");
            Assert.That(
                mapped.Where(line => line.EndsWith("/Microsoft.AspNetCore.dll", StringComparison.Ordinal)),
                Is.Not.Empty.And.All.Contains("/Microsoft.AspNetCore.App/11."));
        }
    }
}
