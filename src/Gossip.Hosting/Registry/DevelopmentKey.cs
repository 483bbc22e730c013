using System.Security.Cryptography;
using Gossip.Security;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting.Registry;

/// <summary>
/// The key that Gossip has made for one developer. Instances with two such keys can never join, so they do not wait for each other in a
/// registry that they share. The id of an entry carries a mark of the key. That needs no new column, and earlier versions read it as any
/// other id.
/// </summary>
internal sealed class DevelopmentKey
{
    /// <summary>No other id begins with it, because those have only hexadecimal digits.</summary>
    private const char Sign = 'k';
    private const int MarkBytes = 6;

    private volatile string? _mark;

    /// <summary>Returns the mark of a node's key; <see langword="null"/> unless Gossip has made that key.</summary>
    public static string? FindMark(IServiceProvider services, GossipOptions node) =>
        services.GetService<DevelopmentKey>()?._mark is { } mark && node.Keyring is { } keyring && MarkOf(keyring) == mark ? mark : null;

    /// <summary>Returns the id of a new entry, which has 32 characters.</summary>
    public static string NewId(string? mark) => mark + RandomNumberGenerator.GetHexString(32 - (mark?.Length ?? 0), lowercase: true);

    /// <summary>Returns whether an entry is known to be another developer's.</summary>
    public static bool IsForeign(string id, string? mark) =>
        mark is not null && id.StartsWith(Sign) && !id.StartsWith(mark, StringComparison.Ordinal);

    /// <summary>Records that Gossip has made a key, and returns its keyring.</summary>
    public Keyring Use(byte[] key)
    {
        var keyring = new Keyring(key);
        _mark = MarkOf(keyring);
        return keyring;
    }

    private static string MarkOf(Keyring keyring) =>
        Sign + Convert.ToHexStringLower(HMACSHA256.HashData(keyring.GetPrimaryKey(), "mark in the registry"u8), 0, MarkBytes);
}
