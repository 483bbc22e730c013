using System.Xml.Linq;

namespace Gossip.RepositoryTests.Documentation;

/// <summary>What a new user copies from the README fits this clone.</summary>
public sealed class FrontPageTests
{
    [Test]
    public void The_README_names_the_version_that_the_clone_packs()
    {
        string version = XDocument.Parse(Repository.Read("Directory.Build.props")).Descendants("Version").Single().Value;

        Assert.That(Repository.Read("README.md"), Does.Contain($"This is version {version},").And.Contain($"--version {version}\n"));
    }
}
