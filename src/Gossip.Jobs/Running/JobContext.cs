using Gossip.Messaging;
using Microsoft.Extensions.Logging;

namespace Gossip.Jobs.Running;

/// <summary>What the parts of a job need.</summary>
internal sealed record JobContext(JobDefinition Definition, IServiceProvider Services, Messenger Messenger, TimeProvider Time, ILogger Log)
{
    public string Name { get; } = Definition.Options.Name;

    /// <summary>Cancels a token that the application has. Its callbacks run within this call, and may throw.</summary>
    public void Cancel(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException exception)
        {
            NoteAfterCancellation(exception);
        }
    }

    /// <summary>Logs what cancelled work has thrown. It is no failure: drivers report a cancellation with their own exceptions.</summary>
    public void NoteAfterCancellation(Exception exception)
    {
        if (exception is not OperationCanceledException)
        {
            Log.ThrewAfterCancellation(Name, exception);
        }
    }
}
