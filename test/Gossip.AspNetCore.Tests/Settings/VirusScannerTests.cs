using Gossip.AspNetCore.Settings;
using Gossip.TestSupport.Doubles;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting.Internal;

namespace Gossip.AspNetCore.Tests.Settings;

/// <summary>The folder of an application's secrets on Windows, whose files a virus scanner opens.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class VirusScannerTests
{
    private readonly string _path = TemporaryFolder.Create("keys");

    [Test]
    public void The_first_start_in_Development_waits_for_the_scanner()
    {
        var files = new ScannedFiles(refusals: 3);

        byte[] key = ReadOrCreateKey(files);

        Assert.That(files.Refused, Is.EqualTo(3));
        Assert.That(ReadOrCreateKey(new ScannedFiles(refusals: 0)), Is.EqualTo(key));
    }

    [Test]
    public void An_instance_that_has_waited_takes_the_key_of_a_faster_one()
    {
        byte[] faster = [];
        var files = new ScannedFiles(refusals: 1) { Refusing = () => faster = ReadOrCreateKey(new ScannedFiles(refusals: 0)) };

        byte[] key = ReadOrCreateKey(files);

        Assert.That(key, Is.EqualTo(faster));
        Assert.That(files.Refused, Is.EqualTo(2), "the renaming and the deletion of its own draft");
        Assert.That(Directory.GetFileSystemEntries(_path).Select(Path.GetFileName), Is.EqualTo(["cluster"]));
    }

    [Test]
    public void A_temporary_folder_is_deleted_when_the_scanner_has_closed_it()
    {
        var files = new ScannedFiles(refusals: 3);
        string temporary;

        using (var folder = new LocalFolder(ApplicationIn(Place.Test, keyFolder: null)) { Files = files })
        {
            temporary = folder.FullName;
        }

        Assert.That(files.Refused, Is.EqualTo(3));
        Assert.That(temporary, Does.Not.Exist);
    }

    private byte[] ReadOrCreateKey(ScannedFiles files)
    {
        using var folder = new LocalFolder(ApplicationIn(Place.Development, _path)) { Files = files };
        return folder.ReadOrCreateKey();
    }

    private Application ApplicationIn(Place place, string? keyFolder) => new(
        new HostingEnvironment { ContentRootPath = _path },
        new ConfigurationBuilder().Build(),
        place,
        new GossipWebOptions { KeyFolder = keyFolder },
        Faults: []);
}
