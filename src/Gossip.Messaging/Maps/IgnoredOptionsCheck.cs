using System.Globalization;
using Gossip.Security;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Remembers the options with which a map was first opened, and logs one warning if a later call for the same map passes different ones.
/// Those later options have no effect.
/// </summary>
/// <param name="map">The name of the map.</param>
/// <param name="first">The options, which must not change any more.</param>
/// <param name="diagnostics">Logs the warning.</param>
internal sealed class IgnoredOptionsCheck(string map, ReplicatedMapOptions first, MapDiagnostics diagnostics)
{
    private static readonly Option[] All =
    [
        new(nameof(ReplicatedMapOptions.MaximumEntries), options => options.MaximumEntries),
        new(nameof(ReplicatedMapOptions.MaximumBytes), options => options.MaximumBytes),
        new(nameof(ReplicatedMapOptions.MaximumMemory), options => options.MaximumMemory),
        new(nameof(ReplicatedMapOptions.ConfirmWrites), options => options.ConfirmWrites),
        new(nameof(ReplicatedMapOptions.CatchUpTimeout), options => options.CatchUpTimeout),
        new(nameof(ReplicatedMapOptions.RemovalMemory), options => options.RemovalMemory),
        new(nameof(ReplicatedMapOptions.File), options => options.File),
        new(nameof(ReplicatedMapOptions.SaveOnlyAtStop), options => options.SaveOnlyAtStop),
        new(nameof(ReplicatedMapOptions.FormerFile), options => options.FormerFile),
        new(nameof(ReplicatedMapOptions.SaveTime), options => options.SaveTime),
        new(nameof(ReplicatedMapOptions.FileKeyring), options => options.FileKeyring),
        new(nameof(ReplicatedMapOptions.AffectsReadiness), options => options.AffectsReadiness),
        new(nameof(ReplicatedMapOptions.Scope), options => options.Scope),
    ];

    private bool _hasWarned;

    /// <summary>
    /// Compares the options of a later call with those that opened the map, and logs a warning that names the ignored values. It warns
    /// only once for each map. Can be called from any thread.
    /// </summary>
    public void Compare(ReplicatedMapOptions later)
    {
        if (Volatile.Read(ref _hasWarned))
        {
            return;
        }

        Option[] ignored = Array.FindAll(All, option => !AreSame(option.Read(first), option.Read(later)));
        if (ignored.Length > 0 && !Interlocked.Exchange(ref _hasWarned, true))
        {
            diagnostics.OptionsIgnored(map, Describe(ignored, later), Describe(ignored, first));
        }
    }

    /// <summary>
    /// Returns whether two values of an option are equal. Keyrings are compared by their keys, because an application may create a new
    /// keyring with the same keys for each call.
    /// </summary>
    private static bool AreSame(object? one, object? other)
    {
        if (Equals(one, other))
        {
            return true;
        }

        return one is Keyring keys && other is Keyring otherKeys
            && keys.GetKeys().Select(Convert.ToHexString).SequenceEqual(otherKeys.GetKeys().Select(Convert.ToHexString));
    }

    private static string Describe(Option[] options, ReplicatedMapOptions values) => string.Join(
        ", ", options.Select(option => string.Create(CultureInfo.InvariantCulture, $"{option.Name} = {option.Read(values) ?? "null"}")));

    private sealed record Option(string Name, Func<ReplicatedMapOptions, object?> Read);
}
