using Microsoft.Extensions.Caching.Hybrid;

namespace Gossip.Caching.Tests.Samples;

/// <summary>The code of docs/web/caching.md for a value that tells its own lifetime.</summary>
internal static class TokenSample
{
    public static async Task<Token> GetAsync(HybridCache cache, Func<CancellationToken, ValueTask<Token>> loadToken)
    {
        #region caching: a value with its own lifetime
        Token token = await cache.GetOrCreateAsync("token", loadToken);
        if (token.ExpiresAt <= DateTimeOffset.UtcNow)
        {
            await cache.RemoveAsync("token");
            token = await cache.GetOrCreateAsync("token", loadToken);
        }
        #endregion
        return token;
    }

    internal sealed record Token(string Value, DateTimeOffset ExpiresAt);
}
