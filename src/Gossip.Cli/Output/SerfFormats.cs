namespace Gossip.Cli.Output;

/// <summary>Recognizes the bytes of Serf that must not be shown as they are.</summary>
internal static class SerfFormats
{
    /// <summary>The first byte of a query.</summary>
    private const byte Query = 4;

    private static readonly byte[] s_hiddenKeyCommand = [.. "(a key command of Serf, not shown)"u8];

    /// <summary>The metadata of an agent without tags: the marker of tags, and an empty map.</summary>
    private static ReadOnlySpan<byte> NoTags => [0xFF, 0x80];

    /// <summary>Returns a member's metadata, which is empty for a Serf agent without tags.</summary>
    public static ReadOnlyMemory<byte> MetadataOf(Member member) => member.Metadata.Span.SequenceEqual(NoTags) ? default : member.Metadata;

    /// <summary>Returns the bytes of a message, or a note in place of a query that contains a secret key.</summary>
    public static ReadOnlySpan<byte> WithoutKey(ReadOnlySpan<byte> message)
    {
        bool hasKey = message.StartsWith(Query) && NamesKeyCommand(message);
        return hasKey ? s_hiddenKeyCommand : message;
    }

    private static bool NamesKeyCommand(ReadOnlySpan<byte> query) =>
        query.IndexOf("_serf_install-key"u8) >= 0 || query.IndexOf("_serf_use-key"u8) >= 0 || query.IndexOf("_serf_remove-key"u8) >= 0;
}
