using Gossip.Messaging.Links;

namespace Gossip.Messaging.Maps;

/// <summary>Another process that may confirm the writes of a map. It outlives its connections. Times are a <see cref="MapClock.Age"/>.</summary>
internal sealed class MapPartner(Peer peer)
{
    public Peer Peer => peer;

    /// <summary>The questions and answers on its connection, while it has one.</summary>
    public MapDialogue? Dialogue { get; set; }

    /// <summary>Whether writes wait for it, and reads need its lease.</summary>
    public bool IsInStep { get; set; }

    /// <summary>Whether it has ended, or was silent for too long and has not been heard since.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>When it was last heard.</summary>
    public long Heard { get; set; }

    /// <summary>For how many ticks this process has run since.</summary>
    public long Silence { get; set; }

    /// <summary>Whether nothing has come from it since it was asked.</summary>
    public bool IsOverdue => Dialogue is null || (Dialogue.AwaitsAnswer && Heard <= Dialogue.Asked);

    /// <summary>Until then, it confirms no write that this copy lacks, unless the two are cut off from each other.</summary>
    public long LeaseUntil { get; set; }

    /// <summary>Whether it has answered since this copy began to catch up, and was not catching up itself.</summary>
    public bool IsWitness { get; set; }

    /// <summary>The instances that it is in step with.</summary>
    public ulong[] Partners { get; set; } = [];

    /// <summary>Returns whether it has handled everything up to a <see cref="MapContents.Offers"/>, or is not waited for.</summary>
    public bool Has(long offer) => !IsInStep || (Dialogue is { HasCompared: true, Link: { } link } && link.Delivered >= offer);
}

/// <summary>The questions and answers on one connection. Each side has at most one question open.</summary>
internal sealed class MapDialogue(Connection connection)
{
    public Connection Connection => connection;

    public MapLink? Link { get; set; }

    /// <summary>When this member asked last.</summary>
    public long Asked { get; set; }

    /// <summary>Which of this member's doubts its last question was to settle; 0 before the first.</summary>
    public int Doubt { get; set; }

    public bool AwaitsAnswer { get; set; }

    /// <summary>Whether the partner has asked on this connection. From then on, entries are passed on to it.</summary>
    public bool WasAsked { get; set; }

    public bool OwesAnswer { get; set; }

    /// <summary>Whether the answer follows a comparison.</summary>
    public bool IsComparing { get; set; }

    /// <summary>Whether the partner has got all that this member had before the connection.</summary>
    public bool HasCompared { get; set; }

    /// <summary>The <see cref="MapContents.Offers"/> that the answer follows, once that is known.</summary>
    public long? AnswerFollows { get; set; }
}
