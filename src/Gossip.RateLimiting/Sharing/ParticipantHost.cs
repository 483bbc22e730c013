using Gossip.Hosting.Order;

namespace Gossip.RateLimiting.Sharing;

/// <summary>
/// Has the host create the participant before the messenger starts. Retires and ends it after the web server has drained.
/// </summary>
internal sealed class ParticipantHost(Participant participant)
{
    private bool _hasStarted;

    public void AddSteps(HostedPart part)
    {
        part.On(HostStep.StartWork, () => _hasStarted = true);
        part.On(HostStep.StopWork, _ => _hasStarted ? participant.RetireAsync() : Task.CompletedTask);
        part.On(HostStep.CloseParts, _ => participant.DisposeAsync().AsTask());
    }
}
