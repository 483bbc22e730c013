using System.Text;

namespace Gossip.Cli.Output;

/// <summary>The settings of a console of Windows. Each accessor throws an <see cref="IOException"/> if the console declines.</summary>
internal interface IConsoleSettings
{
    /// <summary>The encoding of the output.</summary>
    Encoding Encoding { get; set; }

    /// <summary>The flags of the output, as <c>SetConsoleMode</c> takes them.</summary>
    int Mode { get; set; }
}
