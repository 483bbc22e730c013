namespace Gossip.CompatibilityTests.Api;

/// <summary>
/// The build fails unless the code has every entry of the PublicAPI files. These tests add that the files have every entry of each release.
/// </summary>
internal sealed class ShippedApiTests
{
    private const string Removed = "*REMOVED*";

    /// <summary>The commits in the manual's table of versions.</summary>
    private static IEnumerable<string> Releases => History.Releases.Select(release => release.Commit);

    private static IEnumerable<string> LaterReleases => Releases.Where(commit => !History.FirstRelease.StartsWith(commit, StringComparison.Ordinal));

    [Test]
    public void No_entry_is_marked_as_removed() =>
        Assert.That(Entries(Repository.Root, "PublicAPI.*.txt").Where(entry => entry.Text.StartsWith(Removed, StringComparison.Ordinal)), Is.Empty);

    [Test]
    public void The_table_of_versions_has_every_release_before_this_one()
    {
        string[] known =
        [
            History.FirstRelease, History.SecondRelease, History.ThirdRelease, History.FourthRelease, History.FifthRelease,
            History.SixthRelease, History.SeventhRelease, History.EighthRelease, History.NinthRelease, History.TenthRelease,
            History.EleventhRelease, History.TwelfthRelease, History.ThirteenthRelease, History.FourteenthRelease, History.FifteenthRelease,
            History.SixteenthRelease,
        ];

        Assert.That(Releases.Select(commit => commit[..7]), Is.SupersetOf(known.Select(commit => commit[..7])));
        Assert.That(Releases.Count(), Is.AtLeast(typeof(Cluster).Assembly.GetName().Version!.Minor - 1), "Add the commit to docs/operations/upgrading.md.");
    }

    [TestCaseSource(nameof(LaterReleases))]
    [RequiresPeer("git")]
    public async Task Every_entry_of_a_release_is_still_shipped_in_its_package(string commit) =>
        Assert.That((await ReleasedAsync(commit)).Except(Shipped()), Is.Empty, "Restore these entries, and their code.");

    [Test]
    [RequiresPeer("git")]
    public async Task Every_entry_of_1f37465_is_still_shipped_or_listed_as_not_forwarded()
    {
        // The transport for TLS has a package of its own since then: docs/operations/upgrading.md.
        IEnumerable<Entry> shipped = Shipped().Select(entry => entry.Package == "Gossip.Tls" ? entry with { Package = "Gossip" } : entry);
        string[] gone = [.. (await ReleasedAsync(History.FirstRelease)).Except(shipped).Select(entry => entry.Text)];
        string[] listed = [.. Lines(Path.Combine(Repository.Root, "test/Gossip.CompatibilityTests/Api/NotForwarded.txt"))];

        using (Assert.EnterMultipleScope())
        {
            Assert.That(gone.Except(listed), Is.Empty, "Restore these entries, and their code.");
            Assert.That(listed.Except(gone), Is.Empty, "Remove these entries from NotForwarded.txt.");
        }
    }

    private static Entry[] Shipped() => Entries(Repository.Root, "PublicAPI.Shipped.txt");

    private static async Task<Entry[]> ReleasedAsync(string commit)
    {
        string tree = TemporaryFolder.Create("api");
        await History.ExtractAsync(commit, tree, "src/*/PublicAPI.*.txt");
        Entry[] entries = Entries(tree, "PublicAPI.*.txt");
        Assert.That(entries, Is.Not.Empty);
        return entries;
    }

    private static Entry[] Entries(string tree, string pattern) =>
    [
        .. from package in Directory.EnumerateDirectories(Path.Combine(tree, "src"))
           from file in Directory.EnumerateFiles(package, pattern)
           from line in Lines(file)
           select new Entry(Path.GetFileName(package), line),
    ];

    private static IEnumerable<string> Lines(string file) => File.ReadLines(file).Where(line => line.Length > 0 && line[0] != '#');

    private sealed record Entry(string Package, string Text);
}
