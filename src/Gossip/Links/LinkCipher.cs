using System.Buffers.Binary;
using System.Security.Cryptography;
using Gossip.Security;
using Gossip.Wire;

namespace Gossip.Links;

/// <summary>
/// Encrypts the frames of one link with keys that belong to this link alone (AES-GCM). The frames are numbered, so none can be changed, left
/// out, repeated or reordered on the way.
/// </summary>
internal sealed class LinkCipher : IDisposable
{
    public const int KeyLength = 32;
    public const int TagLength = 16;

    private readonly AesGcm _sealing;
    private readonly AesGcm _opening;
    private ulong _sent;
    private ulong _received;

    /// <summary>Derives a key for each direction from the secrets of both sides, the dialler's first.</summary>
    public LinkCipher(byte[] secrets, StreamRole role, Keyring? keyring)
    {
        KeyRemoved = keyring?.NextRemoval ?? default;
        ReadOnlySpan<byte> keys = HKDF.DeriveKey(HashAlgorithmName.SHA256, secrets, 2 * KeyLength, info: [.. "gossip link"u8]);
        var first = new AesGcm(keys[..KeyLength], TagLength);
        var second = new AesGcm(keys[KeyLength..], TagLength);
        (_sealing, _opening) = role == StreamRole.Dialler ? (first, second) : (second, first);
    }

    /// <summary>Cancelled when a key of the cluster is removed. The other side may have nothing but that key.</summary>
    public CancellationToken KeyRemoved { get; }

    /// <summary>Encrypts a frame in place. Its last <see cref="TagLength"/> bytes receive the tag.</summary>
    public void Seal(Span<byte> frame)
    {
        _sealing.Encrypt(Nonce(stackalloc byte[12], _sent++), frame[..^TagLength], frame[..^TagLength], frame[^TagLength..]);
    }

    /// <summary>Decrypts a frame in place.</summary>
    public void Open(Span<byte> frame)
    {
        try
        {
            _opening.Decrypt(Nonce(stackalloc byte[12], _received++), frame[..^TagLength], frame[^TagLength..], frame[..^TagLength]);
        }
        catch (AuthenticationTagMismatchException)
        {
            throw new WireException("A frame of a link was changed on the way, or belongs to another link.");
        }
    }

    public void Dispose()
    {
        _sealing.Dispose();
        _opening.Dispose();
    }

    private static Span<byte> Nonce(Span<byte> nonce, ulong number)
    {
        nonce.Clear();
        BinaryPrimitives.WriteUInt64BigEndian(nonce[^sizeof(ulong)..], number);
        return nonce;
    }
}
