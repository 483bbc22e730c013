using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;

namespace Gossip.PackagingTests;

/// <summary>The content of the packages.</summary>
[Category("Long")]
public sealed class PackageContentTests
{
    private const string Tool = "Gossip.Cli";
    private const string Templates = "Gossip.Templates";

    private static readonly string[] Libraries =
    [
        "Gossip.Caching.Hybrid", "Gossip.Caching.Output",
        "Gossip", "Gossip.Caching", "Gossip.Dashboard", "Gossip.DataProtection", "Gossip.Hosting", "Gossip.Jobs", "Gossip.Messaging", "Gossip.ServiceDiscovery",
        "Gossip.RateLimiting", "Gossip.SignalR", "Gossip.Simulation", "Gossip.Tls", "Gossip.TransportConformance",
        "Gossip.AspNetCore", "Gossip.Caching.Distributed",
    ];

    /// <summary>What the packages below them bring; listed too, since this tree pins their versions.</summary>
    private static readonly string[] PinnedOfOthers =
    [
        "DnsClient", "MessagePack", "Microsoft.Extensions.Configuration.Binder", "Microsoft.Extensions.Diagnostics.HealthChecks",
        "Microsoft.Extensions.Hosting.Abstractions", "Microsoft.Extensions.Http", "Microsoft.Extensions.Logging",
        "Microsoft.Extensions.Logging.Abstractions", "Microsoft.Extensions.Options", "Microsoft.NET.StringTools", "System.IO.Hashing",
        "Microsoft.Extensions.Caching.Abstractions",
    ];

    private static IEnumerable<string> Packages => [.. Libraries, Tool, Templates];

    [Test]
    public async Task Only_the_libraries_the_command_and_the_templates_are_packages()
    {
        string[] packed = Directory.GetFiles(await LocalFeed.FolderAsync(), "*.nupkg");

        Assert.That(packed.Select(PackageId), Is.EquivalentTo(Packages));
    }

    [TestCaseSource(nameof(Packages))]
    public async Task A_package_has_a_README_the_licence_and_a_description(string id)
    {
        using ZipArchive package = await LocalFeed.OpenAsync(id);
        XElement metadata = LocalFeed.Metadata(package);

        Assert.That(package.Entries.Select(entry => entry.FullName), Is.SupersetOf(new[] { "README.md", "LICENSE" }));
        Assert.That(package.GetEntry("README.md")!.Length, Is.GreaterThan(300));
        Assert.That(Value(metadata, "readme"), Is.EqualTo("README.md"));
        Assert.That(Value(metadata, "license"), Is.EqualTo("MIT"));
        Assert.That(Value(metadata, "description"), Has.Length.GreaterThan(40));
    }

    [TestCaseSource(nameof(Libraries))]
    public async Task A_library_is_documented_and_its_symbols_are_in_a_package_beside_it(string id)
    {
        using ZipArchive package = await LocalFeed.OpenAsync(id);
        using ZipArchive symbols = await LocalFeed.OpenAsync(id, "snupkg");

        Assert.That(Below(package, "lib/"), Is.EquivalentTo(new[] { $"lib/net10.0/{id}.dll", $"lib/net10.0/{id}.xml" }));
        Assert.That(Below(symbols, "lib/"), Is.EqualTo(new[] { $"lib/net10.0/{id}.pdb" }));
    }

    [TestCaseSource(nameof(Libraries))]
    public async Task A_library_for_production_has_precompiled_code_for_the_usual_platforms(string id)
    {
        using ZipArchive package = await LocalFeed.OpenAsync(id);
        string[] runtimes = id is "Gossip.Simulation" or "Gossip.TransportConformance" ? [] : ["linux-x64", "linux-arm64", "win-x64", "osx-arm64"];

        Assert.That(Below(package, "runtimes/"), Is.EquivalentTo(runtimes.Select(runtime => $"runtimes/{runtime}/lib/net10.0/{id}.dll")));
        PEHeaders[] copies = [.. Below(package, "runtimes/").Select(name => Headers(package, name))];
        Assert.That(copies.Select(copy => copy.CorHeader!.ManagedNativeHeaderDirectory.Size), Has.None.Zero);
        Assert.That(copies.Select(copy => copy.CoffHeader.Machine), Is.Unique);
        Assert.That(Headers(package, $"lib/net10.0/{id}.dll").CorHeader!.Flags.HasFlag(CorFlags.ILOnly), "Other platforms need plain IL.");
    }

    [TestCase("Gossip", "DnsClient MessagePack Microsoft.Extensions.Logging.Abstractions Microsoft.NET.StringTools System.IO.Hashing")]
    [TestCase("Gossip.Simulation", "Gossip System.IO.Hashing")]
    [TestCase("Gossip.Tls", "Gossip Microsoft.Extensions.Logging.Abstractions")]
    [TestCase("Gossip.TransportConformance", "Gossip")]
    [TestCase("Gossip.Hosting", "Gossip Microsoft.Extensions.Diagnostics.HealthChecks Microsoft.Extensions.Hosting.Abstractions Microsoft.Extensions.Options")]
    [TestCase("Gossip.DataProtection", "Gossip.Messaging")]
    [TestCase("Gossip.Caching.Distributed", "Gossip.Messaging Microsoft.Extensions.Caching.Abstractions")]
    [TestCase("Gossip.SignalR", "Gossip.Messaging")]
    [TestCase("Gossip.RateLimiting", "Gossip.Messaging")]
    [TestCase("Gossip.Messaging", "Gossip Gossip.Hosting")]
    [TestCase("Gossip.Caching.Hybrid", "Gossip.Messaging Microsoft.Extensions.Caching.Hybrid")]
    [TestCase("Gossip.Caching.Output", "Gossip.Caching.Hybrid Gossip.Messaging Microsoft.Extensions.Caching.Hybrid")]
    [TestCase("Gossip.Caching", "Gossip.Caching.Hybrid Gossip.Messaging Microsoft.Extensions.Caching.Hybrid ZiggyCreatures.FusionCache")]
    [TestCase("Gossip.Dashboard", "Cronos DistributedLock.Core Gossip.Jobs Gossip.Messaging")]
    [TestCase(
        "Gossip.AspNetCore",
        "Cronos DistributedLock.Core Gossip.Caching.Distributed Gossip.Caching.Hybrid Gossip.Caching.Output Gossip.Dashboard Gossip.DataProtection Gossip.Jobs "
        + "Gossip.RateLimiting Gossip.SignalR Microsoft.Extensions.Caching.Hybrid")]
    [TestCase("Gossip.Jobs", "Cronos DistributedLock.Core Gossip.Messaging")]
    [TestCase("Gossip.ServiceDiscovery", "Gossip.Hosting Microsoft.AspNetCore.Hosting.Server.Abstractions Microsoft.Extensions.ServiceDiscovery")]
    public async Task A_library_package_has_only_the_expected_dependencies(string id, string known)
    {
        using ZipArchive package = await LocalFeed.OpenAsync(id);
        string[] needed =
        [
            .. from element in LocalFeed.Metadata(package).Descendants()
               where element.Name.LocalName == "dependency"
               select element.Attribute("id")!.Value,
        ];

        Assert.That(needed, Is.SupersetOf(known.Split(' ')));
        Assert.That(needed.Except(known.Split(' ')), Is.SubsetOf(id == "Gossip" ? [] : PinnedOfOthers));
    }

    [TestCaseSource(nameof(Libraries))]
    public async Task Only_packages_that_share_internals_depend_on_an_exact_version(string id)
    {
        using ZipArchive package = await LocalFeed.OpenAsync(id);
        XElement metadata = LocalFeed.Metadata(package);
        IEnumerable<string> exact =
            from element in metadata.Descendants()
            where element.Name.LocalName == "dependency" && element.Attribute("version")!.Value == $"[{Value(metadata, "version")}]"
            select element.Attribute("id")!.Value;

        Assert.That(exact, Is.EquivalentTo(Libraries.Where(library => Friends(library).Contains(id))));
    }

    [TestCaseSource(nameof(Packages))]
    public void A_package_compiles_no_files_of_another(string id) =>
        Assert.That(Items(id, "Compile"), Has.None.Contains(".."));

    private static PEHeaders Headers(ZipArchive package, string name)
    {
        using var image = new MemoryStream();
        using Stream packed = package.GetEntry(name)!.Open();
        packed.CopyTo(image);
        image.Position = 0;
        return new PEHeaders(image);
    }

    private static IEnumerable<string> Friends(string id) => Items(id, "InternalsVisibleTo");

    private static IEnumerable<string> Items(string id, string kind) =>
        XDocument.Load(Path.Combine(LocalFeed.Root, "src", id, $"{id}.csproj")).Descendants(kind).Attributes("Include").Select(item => item.Value);

    private static string PackageId(string path) => Path.GetFileName(path).Split(".0.", 2)[0];

    private static string? Value(XElement metadata, string name) => metadata.Elements().SingleOrDefault(element => element.Name.LocalName == name)?.Value;

    private static IEnumerable<string> Below(ZipArchive package, string folder) =>
        package.Entries.Select(entry => entry.FullName).Where(name => name.StartsWith(folder, StringComparison.Ordinal));
}
