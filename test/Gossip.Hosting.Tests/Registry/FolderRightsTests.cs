using Gossip.Hosting.Storage;

namespace Gossip.Hosting.Tests.Registry;

/// <summary>The account that a refused folder needs on Windows. The chaos tests have the advice for Linux.</summary>
public sealed class FolderRightsTests
{
    [TestCase(@"D:\gossip", "IIS APPPOOL", @"IIS APPPOOL\shop")]
    [TestCase(@"\\?\D:\gossip", "IIS APPPOOL", @"IIS APPPOOL\shop")]
    [TestCase(@"\\files\gossip", "IIS APPPOOL", @"DOMAIN\WEB1$")]
    [TestCase(@"\\?\UNC\files\gossip", "IIS AppPool", @"DOMAIN\WEB1$")]
    [TestCase(@"\\files\gossip", "NT SERVICE", @"DOMAIN\WEB1$")]
    [TestCase(@"\\files\gossip", "CORP", @"CORP\shop")]
    public void The_command_names_the_account_that_the_folder_sees(string folder, string domain, string account) =>
        Assert.That(FolderRights.AdviceForWindows(folder, domain, "shop", "WEB1"), Does.Contain($"/grant \"{account}:(OI)(CI)M\""));
}
