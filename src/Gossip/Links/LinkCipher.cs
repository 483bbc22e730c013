using System.Buffers.Binary;
using System.Security.Cryptography;
using Gossip.Security;
using Gossip.Wire;

namespace Gossip.Links;

/// <summary>
/// Encrypts the frames of one link with keys that belong to this link alone (AES-GCM). The frames are numbered, so none can be changed, left
/// out, repeated or reordered on the way. Each direction has a cipher of its own.
/// </summary>
internal sealed class LinkCipher(byte[] key, Keyring? keyring) : IDisposable
{
    public const int KeyLength = 32;
    public const int TagLength = 16;

    private AesGcm _aes = new(key, TagLength);
    private ulong _frames;

    /// <summary>Cancelled when a key of the cluster is removed, from which this cipher may stem.</summary>
    public CancellationToken KeyRemoved { get; private set; } = keyring?.NextRemoval ?? default;

    /// <summary>Derives a cipher for each direction from the secrets of both sides, the dialler's first.</summary>
    public static (LinkCipher Sealing, LinkCipher Opening) Derive(byte[] secrets, StreamRole role, Keyring? keyring)
    {
        byte[] keys = HKDF.DeriveKey(HashAlgorithmName.SHA256, secrets, 2 * KeyLength, info: [.. "gossip link"u8]);
        LinkCipher first = new(keys[..KeyLength], keyring), second = new(keys[KeyLength..], keyring);
        return role == StreamRole.Dialler ? (first, second) : (second, first);
    }

    /// <summary>Encrypts a frame in place. Its last <see cref="TagLength"/> bytes receive the tag.</summary>
    public void Seal(Span<byte> frame) => _aes.Encrypt(NextNonce(stackalloc byte[12]), frame[..^TagLength], frame[..^TagLength], frame[^TagLength..]);

    /// <summary>Decrypts a frame in place.</summary>
    public void Open(Span<byte> frame)
    {
        try
        {
            _aes.Decrypt(NextNonce(stackalloc byte[12]), frame[..^TagLength], frame[^TagLength..], frame[..^TagLength]);
        }
        catch (AuthenticationTagMismatchException)
        {
            throw new WireException("A frame of a link was changed on the way, or belongs to another link.");
        }
    }

    /// <summary>Derives the next key from the present one and the primary key of the cluster, and a proof of knowing both.</summary>
    public Renewal PrepareRenewal()
    {
        CancellationToken removed = keyring?.NextRemoval ?? throw new WireException("A link cannot renew its keys: this node has no keyring.");
        byte[] primary = keyring.GetPrimaryKey();
        byte[] derived = HKDF.DeriveKey(HashAlgorithmName.SHA256, primary, 2 * KeyLength, salt: key, info: [.. "gossip link renewal"u8]);
        CryptographicOperations.ZeroMemory(primary);
        return new Renewal(derived[..KeyLength], derived[KeyLength..], removed);
    }

    /// <summary>Uses the next key from the next frame on.</summary>
    public void Renew(Renewal renewal)
    {
        Dispose();
        (key, _aes, KeyRemoved) = (renewal.Key, new AesGcm(renewal.Key, TagLength), renewal.KeyRemoved);
    }

    public void Dispose()
    {
        _aes.Dispose();
        CryptographicOperations.ZeroMemory(key);
    }

    private Span<byte> NextNonce(Span<byte> nonce)
    {
        nonce.Clear();
        BinaryPrimitives.WriteUInt64BigEndian(nonce[^sizeof(ulong)..], _frames++);
        return nonce;
    }

    public sealed record Renewal(byte[] Key, byte[] Proof, CancellationToken KeyRemoved);
}
