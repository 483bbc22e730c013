namespace Gossip.RepositoryTests.Documentation;

/// <summary>A visitor can tell what each folder of src and test is.</summary>
public sealed class FolderGuideTests
{
    [Test]
    public void The_readme_names_each_folder([Values("src", "test")] string parent)
    {
        string readme = Repository.Read($"{parent}/README.md");
        string[] folders =
        [
            .. from project in Repository.Files(parent, "*proj")
               let parts = project.Split('/')
               where parts.Length > 2
               select parts[1],
        ];

        Assert.That(folders, Is.Not.Empty);
        Assert.That(folders.Where(folder => !readme.Contains($"`{folder}`") && !readme.Contains($"({folder}/README.md)")), Is.Empty);
    }
}
