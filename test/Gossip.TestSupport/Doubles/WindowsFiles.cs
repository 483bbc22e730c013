using Gossip.Joining;

namespace Gossip.TestSupport.Doubles;

/// <summary>Fails as Windows does while another program has a file open.</summary>
/// <param name="open">The path of that file.</param>
/// <param name="refusals">The number of failed attempts after which the program closes it.</param>
/// <param name="isWindows">Whether the product takes the system for Windows.</param>
internal sealed class WindowsFiles(string open, int refusals, bool isWindows = true) : FileMover(isWindows, TimeSpan.Zero)
{
    public int Refused { get; private set; }

    protected override void MoveOnce(string path, string newPath)
    {
        RefuseIfOpen(path, new IOException("The file is in use.", SharingViolation));
        RefuseIfOpen(newPath, new UnauthorizedAccessException("Access to the path is denied."));
        base.MoveOnce(path, newPath);
    }

    protected override void DeleteOnce(string path)
    {
        RefuseIfOpen(path, new IOException("The file is in use.", SharingViolation));
        base.DeleteOnce(path);
    }

    private void RefuseIfOpen(string path, Exception refusal)
    {
        if (path == open && Refused < refusals)
        {
            Refused++;
            throw refusal;
        }
    }
}
