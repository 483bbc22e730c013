using Gossip.Messaging.ConfirmedWrites;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>What the snapshots use of a map.</summary>
internal sealed record KeptMap(MapState Map, MapLinks Links, MapPartners Partners, MapConfirmations Confirmations, Lock Gate, Action Pump);
