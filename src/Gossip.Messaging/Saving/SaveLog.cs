using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging.Maps;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging.Saving;

/// <summary>The log messages about saving one map, with stable event ids. For one thread at a time.</summary>
internal sealed partial class SaveLog(ILogger logger, MapReplica replica)
{
    private long _quietUntil;

    public MapLog Maps => new(logger);

    /// <summary>Does work in the folder that is repeated later. A failure is logged at most once a minute.</summary>
    /// <returns>Why it has failed; <see langword="null"/> if it has not.</returns>
    [SuppressMessage("Design", "CA1031", Justification = "Whatever is wrong with a folder, saving stays on.")]
    public string? Try(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (Exception exception)
        {
            if (replica.Clock.Age >= _quietUntil)
            {
                _quietUntil = replica.Clock.Age + TimeSpan.TicksPerMinute;
                FolderFailed(replica.Name, exception.Message);
            }

            return exception.Message;
        }
    }

    [LoggerMessage(230, LogLevel.Information, "Map '{Map}': all instances stop. {Count} entries were saved to {Path} in {Seconds:0.0} s")]
    public partial void Saved(string map, int count, string path, double seconds);

    [LoggerMessage(231, LogLevel.Information, "Map '{Map}' has {Count} entries after loading {Path}")]
    public partial void Loaded(string map, int count, string path);

    [LoggerMessage(232, LogLevel.Error, "Map '{Map}' starts empty. Its entries, such as sessions, were lost, unless an instance with another folder than {Folder} has them. {Reason}")]
    public partial void Lost(string map, string folder, string reason);

    [LoggerMessage(233, LogLevel.Warning, "Map '{Map}' is not saved by this instance, which may lack writes. Unless another instance has the entries, they are lost. {Reason}")]
    public partial void LeftToOthers(string map, string? reason);

    [LoggerMessage(234, LogLevel.Warning, "Map '{Map}': {Warning}")]
    public partial void FolderIsUnfit(string map, string warning);

    [LoggerMessage(235, LogLevel.Warning, "Map '{Map}' cannot use its folder, and tries again. {Reason}")]
    private partial void FolderFailed(string map, string reason);
}
