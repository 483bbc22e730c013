using System.Runtime.InteropServices;
using System.Text;

namespace Gossip.Hosting.Storage;

/// <summary>Flushes on Unix. .NET cannot open a folder, and <c>Flush(true)</c> of .NET 10 hides a failed <c>fsync</c>.</summary>
internal static class UnixFlush
{
    /// <summary><c>EPERM</c>, <c>ENOENT</c>, <c>EINTR</c>, <c>EBADF</c>, <c>EACCES</c>, <c>EISDIR</c> and <c>EINVAL</c>.</summary>
    private const int NotPermitted = 1, NotFound = 2, Interrupted = 4, BadDescriptor = 9, Denied = 13, IsFolder = 21, Invalid = 22;

    /// <summary><c>F_FULLFSYNC</c>. On macOS, <c>fsync</c> leaves the data in the cache of the drive.</summary>
    private const int FullSync = 51;

    /// <summary>
    /// The <c>fsync</c> that the runtime would call. A preloaded library that takes the runtime's writes must get their flush too, and an
    /// import from libc would bypass it.
    /// </summary>
    private static readonly SyncFunction s_sync = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "fsync", out nint found)
        ? Marshal.GetDelegateForFunctionPointer<SyncFunction>(found)
        : FileSync;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    private delegate int SyncFunction(int descriptor);

    /// <inheritdoc cref="Disk.Flush"/>
    public static void FlushFile(FileStream file)
    {
        file.Flush();
        int error = Sync((int)file.SafeFileHandle.DangerousGetHandle());
        GC.KeepAlive(file);
        if (error != 0 && !IsUnsupported(error))
        {
            throw Failure(file.Name, error);
        }
    }

    /// <inheritdoc cref="Disk.FlushFolder"/>
    public static void FlushFolder(string folder)
    {
        byte[] path = Encoding.UTF8.GetBytes($"{folder}\0");
        nint stream = 0;
        int error = Call(() => (stream = OpenFolder(path)) == 0 ? -1 : 0);
        if (stream != 0)
        {
            error = Sync(DescriptorOf(stream));
            _ = CloseFolder(stream);
        }

        // Some file systems flush only what is open for writing, and a folder never is.
        if (error is not (0 or NotFound or NotPermitted or BadDescriptor or Denied or IsFolder) && !IsUnsupported(error))
        {
            throw Failure(folder, error);
        }
    }

    /// <returns>The number of the error; 0 if there is none.</returns>
    private static int Sync(int descriptor)
    {
        int error = OperatingSystem.IsMacOS() ? Call(() => Control(descriptor, FullSync)) : Invalid;
        return IsUnsupported(error) ? Call(() => s_sync(descriptor)) : error;
    }

    private static int Call(Func<int> function)
    {
        while (function() == -1)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
            {
                return error;
            }
        }

        return 0;
    }

    /// <summary>Besides <c>EINVAL</c>: <c>ENOSYS</c> and <c>ENOTSUP</c>, and on macOS <c>ENOTTY</c> and <c>EOPNOTSUPP</c>.</summary>
    private static bool IsUnsupported(int error) =>
        error == Invalid || (OperatingSystem.IsLinux() ? error is 38 or 95 : error is 78 or 45 or 25 or 102);

    private static IOException Failure(string path, int error) =>
        new($"'{path}' could not be flushed to the disk: {Marshal.GetPInvokeErrorMessage(error)}.", error);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static extern int FileSync(int descriptor);

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static extern int Control(int descriptor, int command);

    [DllImport("libc", EntryPoint = "opendir", SetLastError = true)]
    private static extern nint OpenFolder(byte[] path);

    [DllImport("libc", EntryPoint = "dirfd")]
    private static extern int DescriptorOf(nint stream);

    [DllImport("libc", EntryPoint = "closedir")]
    private static extern int CloseFolder(nint stream);
}
