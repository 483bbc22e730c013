using Gossip.Messaging;
using Microsoft.Extensions.Logging;

namespace Gossip.Jobs.Running;

/// <summary>What the parts of a job need.</summary>
internal sealed record JobContext(JobDefinition Definition, IServiceProvider Services, Messenger Messenger, TimeProvider Time, ILogger Log)
{
    public string Name { get; } = Definition.Options.Name;
}
