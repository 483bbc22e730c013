using System.Globalization;
using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Scripts;

/// <summary>
/// One run, as text such as "registry 7 start:ab ready term:ab gone": a layout, a seed for all timing, and steps. <see cref="Operator"/>
/// explains them. A step that cannot apply does nothing, so every part of a script is a script.
/// </summary>
internal sealed record Script(Layout Layout, int Seed, IReadOnlyList<string> Steps)
{
    public static Script Parse(string text)
    {
        string[] words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Layout layout = Layout.All.FirstOrDefault(layout => layout.Name == words[0])
            ?? throw new FormatException(
                $"The layout is '{words[0]}', allowed are {string.Join(", ", Layout.All.Select(known => known.Name))}.");
        return new Script(layout, int.Parse(words[1], CultureInfo.InvariantCulture), words[2..]);
    }

    public override string ToString() => $"{Layout.Name} {Seed} {string.Join(' ', Steps)}";
}
