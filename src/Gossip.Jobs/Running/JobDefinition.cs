using Gossip.Jobs.Schedules;

namespace Gossip.Jobs.Running;

/// <summary>A job as it was registered.</summary>
/// <param name="Type">The class that does the work.</param>
/// <param name="Options">Its settings.</param>
/// <param name="Schedule">Its schedule; <see langword="null"/> for a hosted service.</param>
internal sealed record JobDefinition(Type Type, JobOptions Options, Schedule? Schedule);
