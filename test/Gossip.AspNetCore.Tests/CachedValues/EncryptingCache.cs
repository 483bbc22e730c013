using System.Security.Cryptography;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>A decorator that encrypts all values from some length on. It reads other values as they are.</summary>
internal sealed class EncryptingCache(IDistributedCache inner, int leastLength) : IDistributedCache
{
    private static readonly byte[] Key = RandomNumberGenerator.GetBytes(16);

    private static ReadOnlySpan<byte> Header => "encrypted"u8;

    public byte[]? Get(string key) => Decrypt(inner.Get(key));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) => Decrypt(await inner.GetAsync(key, token));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => inner.Set(key, Encrypt(value), options);

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        inner.SetAsync(key, Encrypt(value), options, token);

    public void Refresh(string key) => inner.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => inner.RefreshAsync(key, token);

    public void Remove(string key) => inner.Remove(key);

    public Task RemoveAsync(string key, CancellationToken token = default) => inner.RemoveAsync(key, token);

    private static byte[]? Decrypt(byte[]? value)
    {
        using var aes = Aes.Create();
        aes.Key = Key;
        return value.AsSpan().StartsWith(Header) ? aes.DecryptCbc(value.AsSpan(Header.Length), iv: Key) : value;
    }

    private byte[] Encrypt(byte[] value)
    {
        using var aes = Aes.Create();
        aes.Key = Key;
        return value.Length < leastLength ? value : [.. Header, .. aes.EncryptCbc(value, iv: Key)];
    }
}
