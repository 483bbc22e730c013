using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Hybrid;

/// <summary>
/// Warns once of dotnet/extensions #7771: earlier versions of the framework's cache accept an entry of the second level if the time at
/// which its tag was removed arrives after it. That takes a read of a tag that completes asynchronously.
/// </summary>
internal sealed partial class TagRaceCheck(ILogger logger)
{
    private static readonly Version FirstFixed = new(10, 11, 0);

    private static readonly bool HasRace = typeof(HybridCacheOptions).Assembly.GetName().Version < FirstFixed;

    private bool _hasWarned;

    /// <summary>A read of the second level has just begun.</summary>
    public void NoteRead(string key, bool isCompleted)
    {
        bool canRace = HasRace && !isCompleted && IsOfTag(key);
        if (canRace && !Interlocked.Exchange(ref _hasWarned, true))
        {
            MissesRemovedTags(FrameworkCheck.PackageVersion, FirstFixed);
        }
    }

    /// <summary>Every cache reads the tag for all entries, even if the application has no tags.</summary>
    private static bool IsOfTag(string key) =>
        key.StartsWith(FrameworkCheck.TagPrefix, StringComparison.Ordinal) && key != FrameworkCheck.TagPrefix + FrameworkCheck.AllTags;

    [LoggerMessage(
        182, LogLevel.Warning,
        "Microsoft.Extensions.Caching.Hybrid {Version} can return a value whose tag was removed, because its distributed cache answers "
        + "asynchronously. Reference version {FixedVersion} or later of that package in your project")]
    private partial void MissesRemovedTags(string? version, Version fixedVersion);
}
