using Gossip.Messaging.Links;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Keeps a map with confirmed writes through a full shutdown. This is all that the map knows of saving. It calls the methods under its
/// lock, and reads the properties from any thread.
/// </summary>
internal interface IMapKeeper
{
    /// <summary>Whether the map must not be served, because others may have saved writes that it lacks.</summary>
    bool MustLook { get; }

    /// <summary>Says why, if nothing else holds up the map.</summary>
    string? BehindReason { get; }

    /// <inheritdoc cref="MapStatistics.SaveWarning"/>
    string? Warning { get; }

    /// <summary>Takes a <see cref="MapMessage.Closed"/> or a <see cref="MapMessage.Saving"/>.</summary>
    void Receive(Peer peer, MapMessage type, ref MapReader reader);

    /// <summary>Returns what completes when the latest write is confirmed and in every save; <see langword="null"/> if it is.</summary>
    TaskCompletionSource? Await(TaskCompletionSource? confirmed);

    /// <summary>Must come before a new verdict lets readers in again.</summary>
    void NoteIfBehind();

    /// <summary>Ends every operation on the map.</summary>
    void Pump();

    /// <summary>The map accepts no more writes.</summary>
    void Close();

    /// <summary>The messenger has stopped.</summary>
    void End();
}

/// <summary>What a map lends to its <see cref="IMapKeeper"/>.</summary>
/// <param name="Map">Its entries and its clock.</param>
/// <param name="Links">Its links.</param>
/// <param name="Partners">The instances that confirm its writes.</param>
/// <param name="Confirmations">The writes that wait for those.</param>
/// <param name="Gate">The lock that guards all of these.</param>
/// <param name="Pump">Ends a change under that lock, and tells the other instances.</param>
internal sealed record KeptMap(MapState Map, MapLinks Links, MapPartners Partners, MapConfirmations Confirmations, Lock Gate, Action Pump);
