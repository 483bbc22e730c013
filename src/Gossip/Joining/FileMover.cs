namespace Gossip.Joining;

/// <summary>
/// Renames and deletes files and folders. Windows refuses that while another program, such as a virus scanner, has a file open. It cannot
/// even replace a file whose reader allows deleting it (dotnet/runtime#79213). So there a call tries again, and blocks meanwhile.
/// </summary>
/// <param name="isWindows">Whether the errors are those of Windows.</param>
/// <param name="pause">The time between two attempts.</param>
internal class FileMover(bool isWindows, TimeSpan pause)
{
    /// <summary>With the pauses of <see cref="OfThisSystem"/>, these take two seconds.</summary>
    public const int MostAttempts = 100;

    /// <summary>ERROR_SHARING_VIOLATION, as an HRESULT.</summary>
    public const int SharingViolation = unchecked((int)0x80070020);

    /// <summary>ERROR_ACCESS_DENIED, as an HRESULT. <see cref="Directory.Move"/> throws it as an <see cref="IOException"/>.</summary>
    public const int AccessDenied = unchecked((int)0x80070005);

    /// <summary>ERROR_DIR_NOT_EMPTY, as an HRESULT. A deleted file can stay in its folder until it is closed.</summary>
    public const int FolderNotEmpty = unchecked((int)0x80070091);

    public static FileMover OfThisSystem { get; } = new(OperatingSystem.IsWindows(), TimeSpan.FromMilliseconds(20));

    /// <summary>Renames a file in one step, and replaces any that has the new name.</summary>
    public void Move(string path, string newPath, CancellationToken cancellationToken) =>
        Repeat(() => MoveOnce(path, newPath), cancellationToken);

    /// <summary>Renames a file, and fails if the new name is taken.</summary>
    public void MoveToFreeName(string path, string newPath) => Repeat(() => MoveToFreeNameOnce(path, newPath), CancellationToken.None);

    /// <summary>Renames a folder, and fails if the new name is taken.</summary>
    public void MoveFolder(string path, string newPath) => Repeat(() => MoveFolderOnce(path, newPath), CancellationToken.None);

    public void Delete(string path) => Repeat(() => DeleteOnce(path), CancellationToken.None);

    /// <summary>Deletes a folder with all that it holds.</summary>
    public void DeleteFolder(string path) => Repeat(() => DeleteFolderOnce(path), CancellationToken.None);

    protected virtual void MoveOnce(string path, string newPath) => File.Move(path, newPath, overwrite: true);

    protected virtual void MoveToFreeNameOnce(string path, string newPath) => File.Move(path, newPath);

    protected virtual void MoveFolderOnce(string path, string newPath) => Directory.Move(path, newPath);

    protected virtual void DeleteOnce(string path) => File.Delete(path);

    protected virtual void DeleteFolderOnce(string path) => Directory.Delete(path, recursive: true);

    private void Repeat(Action change, CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                change();
                return;
            }
            catch (Exception exception) when (attempt < MostAttempts && MayBeOpen(exception))
            {
                cancellationToken.WaitHandle.WaitOne(pause);
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    /// <summary>An open file that is to be replaced gives the same error as a missing permission.</summary>
    private bool MayBeOpen(Exception exception) =>
        isWindows
        && exception is UnauthorizedAccessException or IOException { HResult: SharingViolation or AccessDenied or FolderNotEmpty };
}
