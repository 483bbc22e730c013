using System.Runtime.InteropServices;

namespace Gossip.TestSupport.Processes;

/// <summary>What the processes that tests start do with a signal.</summary>
internal static class Signals
{
    private const nint Default = 0;
    private const nint Ignore = 1;

    /// <summary>SIGINT, SIGQUIT and SIGTERM, which have these numbers on Linux and macOS.</summary>
    private static readonly int[] s_endings = [2, 3, 15];

    /// <summary>
    /// A shell makes a command in the background ignore SIGINT and SIGQUIT, and all its descendants inherit that. This restores the
    /// default, so that tests can interrupt their children.
    /// </summary>
    public static void StopIgnoring()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        // Room for a struct sigaction, which starts with the handler.
        nint[] action = new nint[64];
        foreach (int signal in s_endings)
        {
            if (ReadAction(signal, 0, action) == 0 && action[0] == Ignore)
            {
                SetHandler(signal, Default);
            }
        }
    }

    [DllImport("libc", EntryPoint = "sigaction")]
    private static extern int ReadAction(int signal, nint replacement, [Out] nint[] action);

    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint SetHandler(int signal, nint handler);
}
