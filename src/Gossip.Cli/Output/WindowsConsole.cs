using System.Runtime.InteropServices;
using System.Text;

namespace Gossip.Cli.Output;

/// <summary>The console that this process writes to on Windows.</summary>
internal sealed class WindowsConsole : IConsoleSettings
{
    /// <summary><c>STD_OUTPUT_HANDLE</c>.</summary>
    private const int StandardOutput = -11;

    /// <inheritdoc />
    public Encoding Encoding
    {
        get => Console.OutputEncoding;
        set => Console.OutputEncoding = value;
    }

    /// <inheritdoc />
    public int Mode
    {
        get
        {
            ThrowIfZero(GetConsoleMode(GetStdHandle(StandardOutput), out int mode));
            return mode;
        }

        set => ThrowIfZero(SetConsoleMode(GetStdHandle(StandardOutput), value));
    }

    private static void ThrowIfZero(int result)
    {
        if (result == 0)
        {
            throw new IOException(Marshal.GetLastPInvokeErrorMessage());
        }
    }

    [DllImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern nint GetStdHandle(int stream);

    [DllImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int GetConsoleMode(nint handle, out int mode);

    [DllImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int SetConsoleMode(nint handle, int mode);
}
