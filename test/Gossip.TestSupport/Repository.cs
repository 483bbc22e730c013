namespace Gossip.TestSupport;

/// <summary>The tree these tests were built from: its documentation, and the source of its tests.</summary>
internal static class Repository
{
    /// <summary>The full path of the tree.</summary>
    public static readonly string Root = FindRoot();

    /// <summary>The text of one file.</summary>
    /// <param name="path">From the root, with slashes.</param>
    public static string Read(string path) => File.ReadAllText(Path.Combine(Root, path));

    /// <summary>Whether there is such a file or folder; from the root, with slashes.</summary>
    public static bool Has(string path) => Path.Exists(Path.Combine(Root, path));

    /// <summary>All files below a folder that a pattern fits, what was built from them apart; paths from the root, with slashes.</summary>
    public static IEnumerable<string> Files(string folder, string pattern) =>
        from path in Directory.EnumerateFiles(Path.Combine(Root, folder), pattern, SearchOption.AllDirectories)
        let relative = Path.GetRelativePath(Root, path).Replace('\\', '/')
        where !relative.Contains("/bin/", StringComparison.Ordinal) && !relative.Contains("/obj/", StringComparison.Ordinal)
        orderby relative
        select relative;

    /// <summary>The full path of a file that the build of these tests has made of a sample, in the same configuration.</summary>
    public static string BuiltSample(string sample, string file)
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(Root, "docs", "samples", sample, "bin", output.Parent!.Name, output.Name, file);
    }

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Gossip.sln")))
        {
            folder = folder.Parent ?? throw new DirectoryNotFoundException($"No Gossip.sln above {AppContext.BaseDirectory}.");
        }

        return folder.FullName;
    }
}
