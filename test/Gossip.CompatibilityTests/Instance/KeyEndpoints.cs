using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace Gossip.CompatibilityTests.Instance;

/// <summary>Offers data protection and its keys over HTTP.</summary>
internal static class KeyEndpoints
{
    public static void MapKeys(this IEndpointRouteBuilder app)
    {
        app.MapPost("/protect", (IDataProtectionProvider provider, string text) => Results.Json(provider.CreateProtector("login").Protect(text)));
        app.MapPost("/unprotect", (IDataProtectionProvider provider, string payload) => Results.Json(provider.CreateProtector("login").Unprotect(payload)));
        app.MapGet("/keys", (IKeyManager keys) => keys.GetAllKeys().ToDictionary(key => key.KeyId, key => key.IsRevoked));
        app.MapPost("/keys/create", (IKeyManager keys) => keys.CreateNewKey(DateTimeOffset.UtcNow.AddDays(2), DateTimeOffset.UtcNow.AddDays(90)).KeyId);
        app.MapPost("/keys/{id}/revoke", (IKeyManager keys, Guid id) => keys.RevokeKey(id, "Schlüssel verloren"));
    }
}
