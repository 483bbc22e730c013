using System.CommandLine;
using Gossip.Hosting.Configuration;
using Gossip.Security;

namespace Gossip.Cli;

/// <summary>Creates options that take keys, or the places of keys as the configuration names them. No error contains a key.</summary>
internal static class KeyOption
{
    /// <summary>Creates an option that may be given several times. Each place is read once, so it can be a pipe.</summary>
    public static Option<byte[][]> Of(string name, string description, params string[] aliases) => new(name, aliases)
    {
        HelpName = "KEY|env:NAME|file:PATH",
        Description = description,
        Arity = ArgumentArity.OneOrMore,
        CustomParser = result =>
        {
            try
            {
                return [.. result.Tokens.SelectMany(token => KeyReference.Split(token.Value).DefaultIfEmpty("")).SelectMany(text => Read(name, text))];
            }
            catch (FormatException exception)
            {
                result.AddError(exception.Message);
                return [];
            }
        },
    };

    private static byte[][] Read(string name, string text)
    {
        bool isReference = KeyReference.IsOne(text);
        try
        {
            return isReference ? KeyReference.Read(text, configuration: null) : [Keyring.ParseKey(text)];
        }
        catch (FormatException exception)
        {
            throw new FormatException($"{name}{(isReference ? "" : ":")} {exception.Message}", exception);
        }
    }
}
