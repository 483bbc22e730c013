namespace Gossip.Messaging.Tests.Links.Lines;

/// <summary>A way to send a message to another member.</summary>
internal enum Way
{
    BestEffort,
    Reliable,
    Broadcast,
    Topic,
    Request,
    Map,
    ConfirmedMap,
}
