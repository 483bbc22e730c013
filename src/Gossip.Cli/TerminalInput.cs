using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Cli;

/// <summary>
/// Reads lines from a Unix terminal, which stops a job in the background that reads it or changes its settings. This reader waits for the
/// foreground instead. It offers only <see cref="ReadLine"/>, for one thread.
/// </summary>
/// <remarks>
/// The line editor of .NET takes lines of any length, but assumes that the terminal keeps the settings that it has made. So a process that
/// has been in the background leaves the editing to the terminal.
/// </remarks>
/// <param name="encoding">The encoding of the input.</param>
[UnsupportedOSPlatform("windows")]
internal sealed class TerminalInput(Encoding encoding) : TextReader
{
    private const int StandardInput = 0;

    /// <summary><c>SIGTTIN</c>, <c>SIG_IGN</c> and <c>EIO</c>, which are the same on Linux and macOS.</summary>
    private const int BackgroundRead = 21, Ignore = 1, InputOutputError = 5;

    /// <summary>No signal tells a running job that it has got the terminal.</summary>
    private static readonly TimeSpan BetweenChecks = TimeSpan.FromMilliseconds(200);

    private readonly StreamReader _editor = new(Console.OpenStandardInput(), encoding);
    private readonly StreamReader _plain =
        new(new FileStream(new SafeFileHandle(StandardInput, ownsHandle: false), FileAccess.Read, bufferSize: 0), encoding);
    private PosixSignalRegistration? _continuations;
    private volatile bool _wasInBackground;

    /// <summary>False once the terminal has been closed, and for one that does not control this process.</summary>
    private static bool HasJobControl => GetForegroundGroup(StandardInput) > 0;

    private static bool IsInBackground => GetForegroundGroup(StandardInput) is > 0 and int group && group != GetOwnGroup();

    /// <inheritdoc />
    public override string? ReadLine()
    {
        _continuations ??= HandleSignals();
        while (true)
        {
            if (!IsInBackground)
            {
                try
                {
                    return (_wasInBackground ? _plain : _editor).ReadLine();
                }
                catch (IOException exception) when (exception.HResult == InputOutputError && HasJobControl)
                {
                    // The job was sent to the background during the read.
                }
            }

            _wasInBackground = true;
            Thread.Sleep(BetweenChecks);
        }
    }

    /// <inheritdoc />
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _continuations?.Dispose();
            _editor.Dispose();
            _plain.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>
    /// A read in the background fails instead of stopping the process. And when the process continues after Ctrl+Z, .NET makes its settings
    /// again only while its editor is in use.
    /// </summary>
    private PosixSignalRegistration HandleSignals()
    {
        SetSignalHandler(BackgroundRead, Ignore);
        return PosixSignalRegistration.Create(PosixSignal.SIGCONT, signal => signal.Cancel = _wasInBackground || IsInBackground);
    }

    [DllImport("libc", EntryPoint = "tcgetpgrp")]
    private static extern int GetForegroundGroup(int descriptor);

    [DllImport("libc", EntryPoint = "getpgrp")]
    private static extern int GetOwnGroup();

    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint SetSignalHandler(int signal, nint handler);
}
