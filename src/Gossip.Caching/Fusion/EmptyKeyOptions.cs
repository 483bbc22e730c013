using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Caching.Fusion;

/// <summary>
/// Leaves the notices of the empty key in the background. FusionCache stores that key but throws when it creates a notice for it, and the caller would
/// get an exception that it does not get without this backplane.
/// </summary>
/// <param name="application">The application's own provider.</param>
internal sealed class EmptyKeyOptions(FusionCacheEntryOptionsProvider? application) : FusionCacheEntryOptionsProvider
{
    /// <inheritdoc />
    public override FusionCacheEntryOptions? GetEntryOptions(FusionCacheEntryOptionsProviderContext ctx, string key, out bool canMutate)
    {
        canMutate = false;
        FusionCacheEntryOptions? options = application?.GetEntryOptions(ctx, key, out canMutate);
        if (key is "")
        {
            options = options?.Duplicate() ?? ctx.DuplicateDefaultEntryOptions();
            options.AllowBackgroundBackplaneOperations = true;
            canMutate = true;
        }

        return options;
    }
}
