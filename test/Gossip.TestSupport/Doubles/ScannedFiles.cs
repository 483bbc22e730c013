using Gossip.Joining;

namespace Gossip.TestSupport.Doubles;

/// <summary>Fails as Windows does beside a virus scanner, which has every file open for a moment.</summary>
/// <param name="refusals">The number of attempts that fail for each file or folder.</param>
internal sealed class ScannedFiles(int refusals) : FileMover(isWindows: true, TimeSpan.Zero)
{
    private readonly Dictionary<(string Path, int Error), int> _attempts = [];

    public int Refused { get; private set; }

    /// <summary>Called before each refusal, for what other processes do meanwhile.</summary>
    public Action? Refusing { get; init; }

    protected override void MoveToFreeNameOnce(string path, string newPath)
    {
        RefuseWhileScanned(path, SharingViolation);
        base.MoveToFreeNameOnce(path, newPath);
    }

    protected override void MoveFolderOnce(string path, string newPath)
    {
        RefuseWhileScanned(path, AccessDenied);
        base.MoveFolderOnce(path, newPath);
    }

    protected override void DeleteOnce(string path)
    {
        RefuseWhileScanned(path, SharingViolation);
        base.DeleteOnce(path);
    }

    protected override void DeleteFolderOnce(string path)
    {
        RefuseWhileScanned(path, FolderNotEmpty);
        base.DeleteFolderOnce(path);
    }

    private void RefuseWhileScanned(string path, int error)
    {
        int earlier = _attempts.GetValueOrDefault((path, error));
        _attempts[(path, error)] = earlier + 1;
        if (earlier < refusals && Path.Exists(path))
        {
            Refused++;
            Refusing?.Invoke();
            throw new IOException("A virus scanner has the file open.", error);
        }
    }
}
