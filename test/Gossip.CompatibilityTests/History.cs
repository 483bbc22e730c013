using System.Diagnostics;
using System.Formats.Tar;
using System.Text.RegularExpressions;

namespace Gossip.CompatibilityTests;

/// <summary>Reads released commits from the repository's history.</summary>
internal static class History
{
    /// <summary>The first release: membership, hosting, service discovery and the simulator.</summary>
    public const string FirstRelease = "1f37465170c8a9b3eb911b7283e1ea70e8c040de";

    /// <summary>The release that added messaging and the packages on top of it.</summary>
    public const string SecondRelease = "5f4fbe9a6f924b55921675d79451c4726aeac2c4";

    /// <summary>The release that added sessions, jobs, rate limits and the one line.</summary>
    public const string ThirdRelease = "f2e1d58ffecc28188d2accb69b8319e0936b2498";

    /// <summary>Version 0.4, which added the rule for silence.</summary>
    public const string FourthRelease = "688ca5b7a3064f478457f24e26cd5a48d0a9234f";

    /// <summary>Version 0.5, which saves sessions when a stop begins.</summary>
    public const string FifthRelease = "60b159247848d01778cec64c86bdeb70596e5519";

    /// <summary>Version 0.6, whose packages have the number 0.5.0.</summary>
    public const string SixthRelease = "58eec014e6aae0ae8358afcf8e62dc01004ddaf2";

    /// <summary>Version 0.7, which pushes and repairs broadcasts.</summary>
    public const string SeventhRelease = "092cc9d2f7466d43803fb72de17e00568a809aed";

    /// <summary>Version 0.8, whose members announce their runs.</summary>
    public const string EighthRelease = "eed0e5bfcd55b9e2aadc15304754002909c013ad";

    /// <summary>Version 0.9, which can keep its registry in Kubernetes.</summary>
    public const string NinthRelease = "0efc3f7868832281c7d9d093c4f026425977b4f5";

    /// <summary>Version 0.10, whose nodes start their extra work from one budget.</summary>
    public const string TenthRelease = "80cfb3fad48136077e846b0fad533c7cf305e5d8";

    /// <summary>Version 0.11, which marks a move in the backing store.</summary>
    public const string EleventhRelease = "4eaf9f853d16c1cab1da509d280119890c53201e";

    /// <summary>Version 0.12, whose reliable sends wait for a slow reader.</summary>
    public const string TwelfthRelease = "4169824567461747ee17f87e15fb9e225216aa59";

    /// <summary>Version 0.13, whose reliable messages share a link with topics.</summary>
    public const string ThirteenthRelease = "06980d0d438ad8d6c3657359e781d3785ed9ce71";

    /// <summary>Version 0.14, which acknowledges every reliable message.</summary>
    public const string FourteenthRelease = "42aa8b7182e6cb9604f9adf1045fbdc89a998d97";

    /// <summary>Version 0.15, which compresses long reliable messages with Brotli.</summary>
    public const string FifteenthRelease = "7fac5fc9c3929041d544b34e833e849f8b48daa8";

    /// <summary>Version 0.16, which keeps 8 MiB of broadcasts for a member that is behind.</summary>
    public const string SixteenthRelease = "4a7a6df1c6ea119e30adf26a04ebe88dcd8bec43";

    /// <summary>The manual's table of versions, to which .ci/tag adds each release. The oldest is first.</summary>
    public static IEnumerable<(Version Version, string Commit)> Releases =>
        from row in Regex.Matches(Repository.Read("docs/operations/upgrading.md"), @"(?m)^\| ([\d.]+) \| ([0-9a-f]{7,}) \|")
        select (Version.Parse(row.Groups[1].Value), row.Groups[2].Value);

    /// <summary>Writes files of a commit into a folder. Skips the test if this copy of the repository does not have the commit.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="folder">An existing folder.</param>
    /// <param name="paths">The files and folders, as git's path patterns.</param>
    public static async Task ExtractAsync(string commit, string folder, params string[] paths)
    {
        await RequireAsync(commit);
        string archive = Path.Combine(TemporaryFolder.Create("archive"), "files.tar");
        (int exitCode, _, string errors) = await GitAsync(["archive", "--format=tar", $"--output={archive}", commit, "--", .. paths]);
        Assert.That(exitCode, Is.Zero, errors);
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: true);
    }

    private static async Task RequireAsync(string commit)
    {
        if (!Repository.Has(".git"))
        {
            Assert.Ignore($"This copy has no git history, and so no commit {commit[..7]}. Use git clone.");
        }

        // In a complete clone, a missing commit is a failure.
        if ((await GitAsync("cat-file", "-e", commit)).ExitCode != 0 && (await GitAsync("rev-parse", "--is-shallow-repository")).Output == "true")
        {
            Assert.Ignore($"This shallow clone does not have commit {commit[..7]}. Run git fetch --unshallow.");
        }
    }

    /// <summary>Names the repository, because git does not search for one that belongs to another user.</summary>
    private static Task<(int ExitCode, string Output, string Errors)> GitAsync(params string[] arguments) =>
        ChildProcess.RunAsync(new ProcessStartInfo("git", ["--git-dir=.git", .. arguments]) { WorkingDirectory = Repository.Root }, Patience.Limit);
}
