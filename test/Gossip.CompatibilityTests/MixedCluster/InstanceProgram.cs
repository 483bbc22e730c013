using System.Diagnostics;

namespace Gossip.CompatibilityTests.MixedCluster;

/// <summary>The code that an instance runs.</summary>
internal enum Code
{
    /// <summary>Commit 5f4fbe9.</summary>
    Released,

    /// <summary>Commit f2e1d58, the first with sessions.</summary>
    WithSessions,

    /// <summary>Commit 688ca5b7, the first whose sessions need a majority.</summary>
    WithMajority,

    /// <summary>Commit 60b15924, the first that saves sessions when a stop begins.</summary>
    WithEarlySave,

    /// <summary>Commit 58eec014, the first with a note beside the snapshot.</summary>
    WithNote,

    /// <summary>Commit 092cc9d2, the first that pushes and repairs broadcasts.</summary>
    WithRepair,

    /// <summary>Commit eed0e5bf, the release before this tree.</summary>
    LastRelease,

    /// <summary>This tree.</summary>
    Present,
}

/// <summary>The program in the folder Instance, compiled against either code.</summary>
internal static class InstanceProgram
{
    private const string Project = "test/Gossip.CompatibilityTests/Instance";

    /// <summary>A build includes the restore of packages, and may share the machine with other tests.</summary>
    private static readonly TimeSpan BuildLimit = 15 * Patience.Limit;

    private static readonly Dictionary<Code, Lazy<Task<string>>> s_builds = new()
    {
        [Code.Released] = new(() => BuildReleasedAsync(History.SecondRelease)),
        [Code.WithSessions] = new(() => BuildReleasedAsync(History.ThirdRelease)),
        [Code.WithMajority] = new(() => BuildReleasedAsync(History.FourthRelease)),
        [Code.WithEarlySave] = new(() => BuildReleasedAsync(History.FifthRelease)),
        [Code.WithNote] = new(() => BuildReleasedAsync(History.SixthRelease)),
        [Code.WithRepair] = new(() => BuildReleasedAsync(History.SeventhRelease)),
        [Code.LastRelease] = new(() => BuildReleasedAsync(History.EighthRelease)),
    };

    /// <summary>Call this first, so that no process starts for a test that is skipped, and none runs during a build.</summary>
    public static async Task BuildAsync(params Code[] codes)
    {
        foreach (Code code in codes)
        {
            await PathAsync(code);
        }
    }

    /// <summary>Returns the path of the assembly. Builds the released code if artifacts/ does not have it yet.</summary>
    public static async Task<string> PathAsync(Code code)
    {
        if (code != Code.Present)
        {
            return await s_builds[code].Value;
        }

        string output = Path.GetRelativePath(Path.Combine(Repository.Root, Project, ".."), AppContext.BaseDirectory);
        return Path.Combine(Repository.Root, Project, output, "Instance.dll");
    }

    private static async Task<string> BuildReleasedAsync(string commit)
    {
        string tree = Path.Combine(Repository.Root, "artifacts", "released", commit[..7]);
        string project = Path.Combine(tree, Project);
        string assembly = Path.Combine(project, "bin", "Debug", "net10.0", "Instance.dll");
        string[] sources = [.. Directory.GetFiles(Path.Combine(Repository.Root, Project)).Order(StringComparer.Ordinal)];
        string text = string.Concat(sources.Select(File.ReadAllText));
        string builtFrom = Path.Combine(tree, "built-from.txt");
        if (File.Exists(assembly) && File.Exists(builtFrom) && await File.ReadAllTextAsync(builtFrom) == text)
        {
            return assembly;
        }

        Directory.CreateDirectory(project);
        File.Delete(builtFrom);
        await History.ExtractAsync(commit, tree, "src", "Directory.*", ".editorconfig");
        Array.ForEach(Directory.GetFiles(project), File.Delete);
        Array.ForEach(sources, source => File.Copy(source, Path.Combine(project, Path.GetFileName(source))));

        // The commit cannot change, so warnings of a later SDK, or about a package, must not fail its build.
        string[] arguments =
        [
            "build", project, "--configuration", "Debug", "-nodeReuse:false", "-p:RunAnalyzers=false", "-p:TreatWarningsAsErrors=false",
            "-p:NuGetAudit=false", "-p:GenerateDocumentationFile=false", "-p:EnableSourceControlManagerQueries=false", "-p:RollForward=Major",
            $"-p:ImportDirectoryBuildTargets={File.Exists(Path.Combine(tree, "Directory.Build.targets"))}",
        ];
        (int exitCode, string output, string errors) =
            await ChildProcess.RunAsync(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = tree }, BuildLimit);
        Assert.That(exitCode, Is.Zero, $"{output}\n{errors}");
        await File.WriteAllTextAsync(builtFrom, text);
        return assembly;
    }
}
