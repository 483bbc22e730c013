using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Gossip.Messaging.Serialization;

/// <summary>One messenger's warnings about data that the default serializer loses. Each is logged once for a type.</summary>
internal sealed partial class LossWarnings(ILogger logger)
{
    private readonly ConcurrentDictionary<Loss, bool> _logged = [];

    /// <summary>Called for each message, which almost always has no losses.</summary>
    public void Report(MessageLosses losses)
    {
        if (losses.Found.IsEmpty)
        {
            return;
        }

        foreach (Loss loss in losses.Found)
        {
            if (_logged.TryAdd(loss, true))
            {
                Log(loss);
            }
        }
    }

    private void Log(Loss loss)
    {
        if (loss.Cause == LossCause.UnsettableStruct)
        {
            StructArrivesEmpty(loss.Type.ToString());
        }
        else
        {
            TypeWasEdited(loss.Type.ToString());
        }
    }

    [LoggerMessage(
        215,
        LogLevel.Warning,
        "In messages and maps, every {Type} arrives empty, because the default serializer can set none of its members. Use a type with "
            + "public setters or matching constructor parameters, such as a record, or set MessengerOptions.Serializer on all members")]
    private partial void StructArrivesEmpty(string type);

    [LoggerMessage(
        216,
        LogLevel.Warning,
        "Hot reload has changed the members of {Type}. In messages and maps, new ones arrive empty until you restart the application")]
    private partial void TypeWasEdited(string type);
}
