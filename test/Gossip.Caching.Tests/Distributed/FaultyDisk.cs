using Gossip.Hosting.Storage;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>The real disk, with failures that a test chooses.</summary>
/// <param name="failureOf">Gets the name of a method, and returns what that call throws, if anything.</param>
internal sealed class FaultyDisk(Func<string, Exception?> failureOf) : Disk
{
    /// <summary>Stands for the name of a method: the work that gets its own thread, such as writing a snapshot.</summary>
    public const string LongWork = nameof(LongWork);

    public override Task<T> RunAsync<T>(Func<T> work, bool isLong = false)
    {
        Disk disk = Check(nameof(RunAsync));
        return isLong && failureOf(LongWork) is { } failure ? Task.FromException<T>(failure) : disk.RunAsync(work, isLong);
    }

    public override DateTime GetWriteTime(Stream file) => Check(nameof(GetWriteTime)).GetWriteTime(file);

    public override void FlushFolder(string folder) => Check(nameof(FlushFolder)).FlushFolder(folder);

    public override void CreateFolder(string folder, bool isPrivate = false) => Local.CreateFolder(folder, isPrivate);

    public override IEnumerable<ListedFile> List(string folder, string pattern) => Local.List(folder, pattern);

    public override bool Exists(string path) => Local.Exists(path);

    public override Stream Open(string path, FileUse use) => Local.Open(path, use);

    public override void Flush(Stream file) => Local.Flush(file);

    public override void Move(string path, string newPath) => Check(nameof(Move)).Move(path, newPath);

    public override void Delete(string path) => Local.Delete(path);

    public override long? GetFreeSpace(string folder) => Local.GetFreeSpace(folder);

    private Disk Check(string method) => failureOf(method) is { } failure ? throw failure : Local;
}
