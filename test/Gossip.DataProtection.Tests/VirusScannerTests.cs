using System.Xml.Linq;
using Gossip.TestSupport.Doubles;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.DataProtection.Tests;

/// <summary>A folder of keys on Windows, whose files a virus scanner opens.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
internal sealed class VirusScannerTests
{
    private readonly DirectoryInfo _directory = new(TemporaryFolder.Create("keys"));
    private readonly ScannedFiles _files = new(refusals: 3);

    private KeyFolder Folder => new(_directory, NullLoggerFactory.Instance) { Files = _files };

    [Test]
    public void A_key_is_stored_when_the_scanner_has_closed_its_draft()
    {
        Folder.StoreElement(new XElement("first"), "key-1");

        Assert.That(_files.Refused, Is.EqualTo(3));
        Assert.That(XElement.Load(_directory.GetFiles().Single().FullName).Name.LocalName, Is.EqualTo("first"));
    }

    [Test]
    public void A_later_attempt_does_not_replace_a_key_with_the_same_name()
    {
        Folder.StoreElement(new XElement("first"), "key-1");

        Assert.That(() => Folder.StoreElement(new XElement("second"), "key-1"), Throws.InstanceOf<IOException>());

        Assert.That(XElement.Load(_directory.GetFiles().Single().FullName).Name.LocalName, Is.EqualTo("first"));
    }

    [Test]
    public void A_key_is_deleted_when_the_scanner_has_closed_it()
    {
        File.WriteAllText(Path.Combine(_directory.FullName, "key-1.xml"), "<first />");

        Folder.Delete(Folder.Read().Files, progressed: () => { });

        Assert.That(_files.Refused, Is.EqualTo(3));
        Assert.That(_directory.GetFiles(), Is.Empty);
    }
}
