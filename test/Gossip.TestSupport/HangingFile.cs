using System.Diagnostics;
using System.Text;

namespace Gossip.TestSupport;

/// <summary>A file whose reader hangs, as on a network share that has fallen silent. It is a named pipe. Disposing removes it.</summary>
internal sealed class HangingFile : IDisposable
{
    private readonly string _path;
    private FileStream? _writer;
    private bool _isRemoved;

    /// <summary>Replaces any file at the path. Skips the test on Windows.</summary>
    public HangingFile(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Ignore("Windows has no named pipes in folders.");
        }

        _path = path;
        using var process = Process.Start("mkfifo", [$"{path}.pipe"]);
        process.WaitForExit();
        File.Move($"{path}.pipe", path, overwrite: true);
    }

    /// <summary>Waits until a reader hangs.</summary>
    public async Task WaitForReaderAsync() => _writer = await Task.Run(() => Open(FileAccess.Write)).WaitAsync(Patience.Limit);

    /// <summary>Gives a content to the reader that hangs, and removes the file.</summary>
    public void Answer(string content)
    {
        _writer!.Write(Encoding.UTF8.GetBytes(content));
        Dispose();
    }

    public void Dispose()
    {
        if (_isRemoved)
        {
            return;
        }

        _isRemoved = true;
        using FileStream bothEnds = Open(FileAccess.ReadWrite); // releases all that wait to open it
        File.Delete(_path);
        _writer?.Dispose();
    }

    private FileStream Open(FileAccess access) => new(_path, FileMode.Open, access, FileShare.ReadWrite, bufferSize: 0);
}
