namespace Gossip.Hosting.Order;

/// <summary>The six calls that a host makes to its services. Each has ended for all services before the next begins.</summary>
internal enum HostCall
{
    Starting,
    Start,
    Started,
    Stopping,
    Stop,
    Stopped,
}
