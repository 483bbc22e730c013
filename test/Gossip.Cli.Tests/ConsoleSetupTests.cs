using System.Text;
using Gossip.Cli.Output;

namespace Gossip.Cli.Tests;

/// <summary>The classic console of Windows, which starts with a code page of one byte, and prints escape sequences as text.</summary>
public sealed class ConsoleSetupTests
{
    private const int ClassicMode = 0x3, WithEscapeSequences = 0x7;

    private readonly ClassicConsole _console = new();

    [Test]
    public void It_shows_symbols_and_follows_escape_sequences_until_the_end()
    {
        using (new ConsoleSetup(_console, isWindows: true, isRedirected: false))
        {
            Assert.That(_console.Encoding.GetBytes("●"), Is.EqualTo("●"u8.ToArray()));
            Assert.That(_console.Encoding.GetPreamble(), Is.Empty);
            Assert.That(_console.Mode, Is.EqualTo(WithEscapeSequences));
        }

        Assert.That((_console.Encoding, _console.Mode), Is.EqualTo((Encoding.Latin1, ClassicMode)));
    }

    [TestCase(true, true)]
    [TestCase(false, false)]
    public void Nothing_changes_for_redirected_output_or_on_other_systems(bool isWindows, bool isRedirected)
    {
        using var setup = new ConsoleSetup(_console, isWindows, isRedirected);

        Assert.That((_console.Encoding, _console.Mode), Is.EqualTo((Encoding.Latin1, ClassicMode)));
    }

    [Test]
    public void A_setting_that_is_declined_does_not_prevent_the_other([Values] bool declinesMode)
    {
        _console.DeclinesMode = declinesMode;
        _console.DeclinesEncoding = !declinesMode;

        using var setup = new ConsoleSetup(_console, isWindows: true, isRedirected: false);

        Assert.That(_console.Encoding is UTF8Encoding, Is.EqualTo(declinesMode));
        Assert.That(_console.Mode, Is.EqualTo(declinesMode ? ClassicMode : WithEscapeSequences));
    }

    [Test]
    public void A_setting_that_cannot_be_restored_does_not_fail_the_command()
    {
        using (new ConsoleSetup(_console, isWindows: true, isRedirected: false))
        {
            _console.DeclinesMode = true;
        }

        Assert.That(_console.Encoding, Is.EqualTo(Encoding.Latin1));
    }

    private sealed class ClassicConsole : IConsoleSettings
    {
        public bool DeclinesEncoding { get; set; }

        public bool DeclinesMode { get; set; }

        public Encoding Encoding
        {
            get;
            set => field = DeclinesEncoding ? throw new IOException("The parameter is incorrect.") : value;
        } = Encoding.Latin1;

        public int Mode
        {
            get;
            set => field = DeclinesMode ? throw new IOException("The parameter is incorrect.") : value;
        } = ClassicMode;
    }
}
