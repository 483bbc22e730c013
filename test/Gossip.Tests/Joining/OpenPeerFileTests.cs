using System.Net;
using Gossip.Joining;

namespace Gossip.Tests.Joining;

/// <summary>A peer file that another program has open on Windows.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class OpenPeerFileTests
{
    private static readonly RememberedPeer[] Old = [new("old", IPEndPoint.Parse("10.0.0.1:7946"), DateTimeOffset.UnixEpoch)];
    private static readonly RememberedPeer[] New = [new("new", IPEndPoint.Parse("10.0.0.2:7946"), DateTimeOffset.UnixEpoch)];

    private readonly string _path = Path.Combine(TemporaryFolder.Create("peers"), "peers");

    [SetUp]
    public async Task SaveOldPeersAsync() => await new FilePeerStore(_path).SaveAsync(Old, CancellationToken.None);

    [Test]
    public async Task A_save_waits_until_the_file_or_its_draft_is_closed([Values("", ".new")] string ending)
    {
        var files = new WindowsFiles(_path + ending, refusals: 3);

        await SaveAsync(files);

        Assert.That(files.Refused, Is.EqualTo(3));
        Assert.That(await LoadAsync(FileMover.OfThisSystem), Is.EqualTo(New));
    }

    /// <summary>On Windows, this shows that the real errors are those of the imitation.</summary>
    [Test]
    public async Task A_real_reader_does_not_fail_a_save([Values(FileShare.Read, FileShare.ReadWrite | FileShare.Delete)] FileShare share)
    {
        await using var reader = new FileStream(_path, FileMode.Open, FileAccess.Read, share);

        await SaveAsync(new ClosingAfterFirstAttempt(reader));

        Assert.That(await LoadAsync(FileMover.OfThisSystem), Is.EqualTo(New));
    }

    [TestCase(true, FileMover.MostAttempts)]
    [TestCase(false, 1)]
    public async Task A_lasting_refusal_fails_the_save_and_keeps_the_old_peers(bool isWindows, int attempts)
    {
        var files = new WindowsFiles(_path, refusals: int.MaxValue, isWindows);

        Assert.That(() => SaveAsync(files), Throws.TypeOf<UnauthorizedAccessException>());

        Assert.That(files.Refused, Is.EqualTo(attempts));
        Assert.That(await LoadAsync(FileMover.OfThisSystem), Is.EqualTo(Old));
    }

    [Test]
    public void Cancelling_ends_the_wait()
    {
        var files = new WindowsFiles(_path, refusals: int.MaxValue);
        var cancelled = new CancellationToken(canceled: true);

        Assert.That(() => files.Move(_path, _path + ".moved", cancelled), Throws.TypeOf<OperationCanceledException>());
        Assert.That(files.Refused, Is.EqualTo(1));
    }

    [Test]
    public async Task A_damaged_file_is_set_aside_once_it_is_closed()
    {
        await File.WriteAllTextAsync(_path, "damaged");

        Assert.That(() => LoadAsync(new WindowsFiles(_path, refusals: 3)), Throws.TypeOf<InvalidDataException>());
        Assert.That(await File.ReadAllTextAsync(_path + ".corrupt"), Is.EqualTo("damaged"));
    }

    private async Task SaveAsync(FileMover files) =>
        await new FilePeerStore(_path) { Files = files }.SaveAsync(New, CancellationToken.None);

    private async Task<IReadOnlyList<RememberedPeer>> LoadAsync(FileMover files) =>
        await new FilePeerStore(_path) { Files = files }.LoadAsync(CancellationToken.None);

    private sealed class ClosingAfterFirstAttempt(Stream reader) : FileMover(OperatingSystem.IsWindows(), TimeSpan.FromMilliseconds(20))
    {
        protected override void MoveOnce(string path, string newPath)
        {
            using (reader)
            {
                base.MoveOnce(path, newPath);
            }
        }
    }
}
