using System.Diagnostics;

namespace Gossip.PackagingTests;

/// <summary>The API reference, as docs/README.md says to create it.</summary>
[Category("Release")]
public sealed class ReferenceTests
{
    [Test]
    [Category("Long")]
    public async Task The_API_reference_builds_without_a_warning_and_lists_every_page()
    {
        var restore = new ProcessStartInfo("dotnet", ["tool", "restore"]) { WorkingDirectory = LocalFeed.Root };
        (int exitCode, _, string errors) = await ChildProcess.RunAsync(restore, TimeSpan.FromMinutes(2));
        if (exitCode != 0 && !Missing.IsFailure)
        {
            Assert.Ignore($"dotnet tool restore cannot get docfx: {errors}");
        }

        string output = await LocalFeed.DotnetAsync("docfx", ".docfx.json");

        Assert.That(output, Does.Contain("0 warning(s)"), output);
        string site = Path.Combine(LocalFeed.Root, "artifacts", "reference", "site");
        Assert.That(File.Exists(Path.Combine(site, "api", "Gossip.Cluster.html")));
        string contents = await File.ReadAllTextAsync(Path.Combine(site, "docs", "toc.json"));
        string docs = Path.Combine(site, "docs");
        IEnumerable<string> pages =
            from path in Directory.GetFiles(docs, "*.html", SearchOption.AllDirectories)
            select Path.GetRelativePath(docs, path).Replace('\\', '/');
        Assert.That(pages.Except(["README.html", "toc.html"]).Where(page => !contents.Contains($"\"{page}\"", StringComparison.Ordinal)), Is.Empty);
    }
}
