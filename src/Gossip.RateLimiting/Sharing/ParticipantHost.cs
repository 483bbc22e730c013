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
        part.On(HostStep.StartWork, () =>
        {
            _hasStarted = true;
            foreach (Task loop in participant.Loops)
            {
                part.StartLoop("shares rate limits", _ => loop);
            }
        });
        part.On(HostStep.StopWork, _ => _hasStarted ? participant.RetireAsync() : Task.CompletedTask);
        part.On(HostStep.CloseParts, cancellationToken =>
            Task.WhenAll(part.StopLoopsAsync(cancellationToken), participant.DisposeAsync().AsTask()));
    }
}
