using System.Text;

namespace Gossip.Cli.Output;

/// <summary>
/// Makes a console of Windows show UTF-8 and follow escape sequences, until this object is disposed. The shell shares the console, and
/// would keep both settings.
/// </summary>
internal sealed class ConsoleSetup : IDisposable
{
    /// <summary><c>ENABLE_PROCESSED_OUTPUT</c> and <c>ENABLE_VIRTUAL_TERMINAL_PROCESSING</c>, which needs the former.</summary>
    private const int EscapeSequences = 0x1 | 0x4;

    private readonly Stack<Action> _restorations = [];

    /// <summary>Changes the settings. This must come before the first use of the output, whose writer keeps its encoding.</summary>
    /// <param name="console">The console.</param>
    /// <param name="isWindows">Whether the system is Windows. Other terminals need nothing.</param>
    /// <param name="isRedirected">Whether the output is a file or a pipe. Another program may then be writing to the console.</param>
    public ConsoleSetup(IConsoleSettings console, bool isWindows, bool isRedirected)
    {
        if (!isWindows || isRedirected)
        {
            return;
        }

        Try(() =>
        {
            Encoding former = console.Encoding;
            console.Encoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
            _restorations.Push(() => console.Encoding = former);
        });
        Try(() =>
        {
            int former = console.Mode;
            console.Mode = former | EscapeSequences;
            _restorations.Push(() => console.Mode = former);
        });
    }

    /// <summary>Restores the settings that were changed.</summary>
    public void Dispose()
    {
        while (_restorations.TryPop(out Action? restore))
        {
            Try(restore);
        }
    }

    private static void Try(Action change)
    {
        try
        {
            change();
        }
        catch (IOException)
        {
            // An old console declines, and so does one that has been closed. The command works without the setting.
        }
    }
}
