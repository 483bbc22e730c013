using System.Security;
using System.Text.RegularExpressions;
using Gossip.Security;
using Microsoft.Extensions.Configuration;

namespace Gossip.Hosting.Configuration;

/// <summary>Reads keys from the places that references name, for the host and the command. No message contains a text that may be a key.</summary>
internal static partial class KeyReference
{
    /// <summary>A place without a key, so that a later configuration source can switch encryption off.</summary>
    private const string None = "none";

    /// <summary>A path may contain spaces and semicolons, so these separate only in front of another reference.</summary>
    [GeneratedRegex("""[,]|[;\s](?=["']?(?:env|file|config):)""", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex BetweenReferences { get; }

    /// <summary>Returns the references of a text with several.</summary>
    public static string[] Split(string text) =>
        [.. BetweenReferences.Split(SettingText.Clean(text)).Select(part => SettingText.Clean(part.TrimEnd(';', ' '))).Where(part => part.Length > 0)];

    /// <summary>Returns whether a text names a place.</summary>
    public static bool IsOne(string text) => PartsOf(text) is ("ENV" or "FILE" or "CONFIG", not "");

    /// <summary>Returns whether a reference switches encryption off.</summary>
    public static bool IsNone(string reference) => None.Equals(SettingText.Clean(reference), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns whether a text must not be repeated. The name of a variable may be valid Base64 too, but seldom has both cases.</summary>
    public static bool MayBeKey(string text) =>
        (text.EndsWith('=') || text.All(char.IsAsciiHexDigit) || (text.Any(char.IsLower) && text.Any(char.IsUpper))) && TryParse(text) is not null;

    /// <summary>Reads all keys.</summary>
    /// <param name="references">The references.</param>
    /// <param name="configuration">The configuration of the host, if it has one.</param>
    /// <param name="faults">The list to which a sentence is added for each key that cannot be read.</param>
    /// <returns>The keyring, or null if there is no reference or any key cannot be read.</returns>
    public static Keyring? Read(IEnumerable<string> references, IConfiguration? configuration, List<string> faults)
    {
        var keys = new List<byte[]>();
        int faultsBefore = faults.Count;
        foreach ((int index, string? reference) in references.Index())
        {
            try
            {
                keys.AddRange(IsNone(reference ?? "") ? [] : Read(reference ?? "", configuration));
            }
            catch (FormatException exception)
            {
                faults.Add($"{nameof(GossipHostingOptions.Keys)}:{index} {exception.Message}");
            }
        }

        return faults.Count == faultsBefore && keys.Count > 0 ? new Keyring(keys[0], keys[1..]) : null;
    }

    /// <summary>Reads the keys at one place; at least one.</summary>
    /// <exception cref="FormatException">There is none. The message continues a sentence that begins with the name of the setting.</exception>
    public static byte[][] Read(string reference, IConfiguration? configuration)
    {
        const string Cure = "Set it to a key, the same on all instances; `openssl rand -base64 32` makes one, "
            + "and so does `[Convert]::ToBase64String([Security.Cryptography.Aes]::Create().Key)` in PowerShell";
        (string kind, string place) = PartsOf(reference);
        string text = IsOne(reference) ? Find(kind, place, configuration) ?? throw new FormatException(kind switch
        {
            _ when MayBeKey(place) => "has a key where the name of its place belongs. Write the name, without a $ that the shell expands",
            "ENV" when place[0] is '$' or '%' => $"refers to the environment variable {place}, which is not set. Write the name alone, as in env:GOSSIP_KEY",
            "ENV" => $"refers to the environment variable {place}, which is not set. {Cure}",
            _ => $"refers to {place} in the configuration, which does not exist. {Cure}",
        }) : throw new FormatException("is not a reference, allowed is env:NAME, file:/path, config:Some:Key or none; do not put the key itself here");
        try
        {
            return Parse(text);
        }
        catch (FormatException exception)
        {
            throw new FormatException(
                SettingText.Clean(text) is "" ? $"refers to {place}, which is empty. {Cure}"
                : None.Equals(SettingText.Clean(text), StringComparison.OrdinalIgnoreCase) ? $"refers to {place}, which is none. That word belongs in place of the reference. Otherwise: {Cure}"
                : $"refers to {(MayBeKey(place) ? "a place" : place)}, which holds no key. {exception.Message.TrimEnd('.')}",
                exception);
        }
    }

    /// <summary>Parses one key, or several: on lines with comments, or in the JSON array that is the keyring file of Serf, Consul and Nomad.</summary>
    /// <exception cref="FormatException">There is no key, or something else.</exception>
    public static byte[][] Parse(string text)
    {
        if (TryParse(text) is { } single)
        {
            return [single];
        }

        string[] lines = [.. text.Split('\r', '\n').Select(line => SettingText.Trim(line.Split('#')[0]).Trim('[', ']')).Where(line => line.Length > 0)];
        byte[][] keys = [.. lines.SelectMany(line => TryParse(line) is { } key ? [key] : ParseList(line))];
        return keys.Length > 0 ? keys : [Keyring.ParseKey("")];
    }

    /// <summary>A passphrase is explained as a whole, not by its first word.</summary>
    private static IEnumerable<byte[]> ParseList(string line)
    {
        byte[]?[] keys = [.. line.Split([',', ';', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Select(TryParse)];
        return keys.Contains(null) ? [Keyring.ParseKey(line)] : keys.OfType<byte[]>();
    }

    private static byte[]? TryParse(string text)
    {
        try
        {
            return Keyring.ParseKey(text);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static (string Kind, string Place) PartsOf(string reference) =>
        SettingText.Clean(reference).Split(':', 2) is [string kind, string place] ? (kind.ToUpperInvariant(), SettingText.Clean(place)) : ("", "");

    private static string? Find(string kind, string place, IConfiguration? configuration)
    {
        try
        {
            return kind switch
            {
                "ENV" => Environment.GetEnvironmentVariable(place),
                "FILE" => File.ReadAllText(place),
                _ => configuration?[place],
            };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or SecurityException or ArgumentException or NotSupportedException)
        {
            throw new FormatException($"refers to a file that cannot be read. {(MayBeKey(place) ? "Its path looks like a key" : exception.Message.TrimEnd('.'))}");
        }
    }
}
