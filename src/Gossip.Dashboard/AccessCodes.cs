using System.Security.Cryptography;
using System.Text;
using Gossip.Security;

namespace Gossip.Dashboard;

/// <summary>
/// The codes that open a page without a policy. They are derived from the cluster's key, so each instance behind a proxy takes the code that another
/// has logged. They also depend on the day, so a code in an old log is worth nothing. Without a key, each instance has its own.
/// </summary>
internal sealed class AccessCodes(Func<Keyring?> keyring, TimeProvider time)
{
    private const int Length = 16;

    private readonly byte[] _ownKey = Keyring.GenerateKey();

    /// <summary>Whether the other instances take the same codes.</summary>
    public bool AreShared => keyring() is not null;

    /// <summary>The code to hand out. It is valid until the end of tomorrow.</summary>
    public string Current => Derive(Keys[0], Today);

    private IReadOnlyList<byte[]> Keys => keyring()?.GetKeys() ?? [_ownKey];

    private long Today => time.GetUtcNow().UtcTicks / TimeSpan.TicksPerDay;

    /// <summary>Returns whether a code is valid. Another instance may already use the next key, or be a moment into the next day.</summary>
    public bool Accepts(string code)
    {
        long today = Today;
        byte[] given = Encoding.UTF8.GetBytes(code);
        return Keys.Any(key => Enumerable.Range(-1, 3).Any(days => CryptographicOperations.FixedTimeEquals(given, Encoding.UTF8.GetBytes(Derive(key, today + days)))));
    }

    private static string Derive(byte[] key, long day) =>
        Convert.ToHexStringLower(HKDF.DeriveKey(HashAlgorithmName.SHA256, key, Length, info: Encoding.UTF8.GetBytes($"gossip dashboard code {day}")));
}
