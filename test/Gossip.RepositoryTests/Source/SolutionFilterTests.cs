using System.Text.Json.Nodes;

namespace Gossip.RepositoryTests.Source;

/// <summary>On Windows, the SDK 10.0.1xx does not find a filter's project whose path has a forward slash (dotnet/msbuild#12729).</summary>
public sealed class SolutionFilterTests
{
    private static readonly string[] Folders = ["benchmarks", "docs", "src", "test"];

    private static IEnumerable<string> Filters => Folders.SelectMany(folder => Repository.Files(folder, "*.slnf"));

    [TestCaseSource(nameof(Filters))]
    public void A_filter_names_projects_of_its_solution_with_backslashes(string path)
    {
        JsonNode filter = JsonNode.Parse(Repository.Read(path))!["solution"]!;
        string[] projects = [.. filter["projects"]!.AsArray().Select(project => $"{project}")];
        string solution = Repository.Read(Path.Combine(Path.GetDirectoryName(path)!, $"{filter["path"]}".Replace('\\', '/')));
        string onWindows = solution.Replace('/', '\\');

        Assert.That(projects, Is.Not.Empty);
        Assert.That(projects.Where(project => !onWindows.Contains($"\"{project}\"", StringComparison.Ordinal)), Is.Empty);
    }
}
