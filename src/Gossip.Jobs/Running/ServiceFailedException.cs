namespace Gossip.Jobs.Running;

/// <summary>The application's service has thrown before it was cancelled. The host handles that, and not the supervisor.</summary>
internal sealed class ServiceFailedException(Exception failure) : Exception(failure.Message, failure);
