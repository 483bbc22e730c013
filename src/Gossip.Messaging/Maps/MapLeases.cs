using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Asks each partner for a lease, again and again, and answers their questions. An answer follows all entries that its sender had to send, and promises
/// that later writes wait for the asker. The first question on a connection, and the first after a doubt, begins with a comparison. Guarded by
/// <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapLeases(MapState map, MapPartners partners, MapLinks links, MapLoading loading, MapDifferences differences)
{
    /// <summary>In ticks. At rest, every second tick asks.</summary>
    private const long BetweenQuestions = 150 * TimeSpan.TicksPerMillisecond;

    public void Receive(MapLink link, MapMessage message, ref MapReader reader)
    {
        switch (message)
        {
            case MapMessage.Question when !partners.TakesPart:
                link.Connection.Send(ExchangeKind.Maps, MapWriter.Start(MapMessage.Absent, map.Name).Written);
                break;
            case MapMessage.Question:
                ReceiveQuestion(link, ref reader);
                break;
            case MapMessage.Answer:
                ReceiveAnswer(partners.Meet(link.Connection), ref reader);
                break;
        }
    }

    public void ReceivePartners(Connection connection, ref MapReader reader)
    {
        ulong[] instances = new ulong[reader.ReadCount(sizeof(ulong))];
        for (int i = 0; i < instances.Length; i++)
        {
            instances[i] = reader.ReadUInt64();
        }

        if (map.Options.ConfirmWrites)
        {
            partners.Meet(connection).Partners = instances;
        }
    }

    /// <summary>Sends the questions and answers that are due.</summary>
    public void Pump(long now)
    {
        for (int i = 0; partners.TakesPart && i < partners.All.Count; i++)
        {
            MapPartner partner = partners.All[i];
            if (partner.Dialogue is { } dialogue && (dialogue.Link ??= links.Find(dialogue.Connection)) is { } link)
            {
                Answer(partner, dialogue, link, now);
                Ask(partner, dialogue, link, now);
            }
        }

        TellPartners();
    }

    private void ReceiveQuestion(MapLink link, ref MapReader reader)
    {
        link.ToOwnAge(reader.ReadTime());
        map.Follow(reader.ReadTime());
        bool compares = reader.ReadByte() != 0;
        MapDialogue dialogue = partners.Meet(link.Connection).Dialogue!;
        (dialogue.WasAsked, dialogue.OwesAnswer, dialogue.IsComparing, dialogue.AnswerFollows) = (true, true, compares, null);
        if (compares)
        {
            link.Summary = MapSummary.Read(ref reader);
            differences.SendDifferences(link, ref reader);
        }
    }

    private void ReceiveAnswer(MapPartner partner, ref MapReader reader)
    {
        if (partner.Dialogue is not { AwaitsAnswer: true } dialogue)
        {
            throw new WireException("A member answered a question about a map that was not asked.");
        }

        dialogue.AwaitsAnswer = false;
        map.Follow(reader.ReadTime());
        bool isWitness = reader.ReadByte() != 0;
        if (dialogue.Doubt == partners.Doubt)
        {
            partner.IsWitness = isWitness;
            partners.Bind(partner, dialogue.Asked + MapPartners.Lease);
        }
    }

    private void Ask(MapPartner partner, MapDialogue dialogue, MapLink link, long now)
    {
        bool compares = dialogue.Doubt != partners.Doubt;
        if (dialogue.AwaitsAnswer || (compares ? !partner.IsInStep && loading.Holds(link) : now - dialogue.Asked < BetweenQuestions))
        {
            return;
        }

        // What the partner does not pass on until it knows this, the comparison finds.
        TellPartners();
        (dialogue.AwaitsAnswer, dialogue.Asked, dialogue.Doubt) = (true, now, partners.Doubt);
        MapWriter question = MapWriter.Start(MapMessage.Question, map.Name, compares ? 9000 : 64);
        question.Write(now);
        question.Write(map.Now);
        question.Write(compares);
        if (compares)
        {
            links.Summarize(question, hasBuckets: true);
        }

        link.Connection.Send(ExchangeKind.Maps, question.Written);
    }

    private void Answer(MapPartner partner, MapDialogue dialogue, MapLink link, long now)
    {
        // Writes begin to wait for a partner only when they no longer queue behind what it has missed.
        if (dialogue is { OwesAnswer: true, AnswerFollows: null } && (dialogue.IsComparing ? link.HasSentAll : partner.IsInStep || link.IsIdle))
        {
            // A partner that gets in step by this answer waits for this member from then on. That is as good as a lease.
            partners.Bind(partner, partner.IsInStep || partners.IsCatchingUp ? 0 : now + MapPartners.Lease);
            partner.IsGivenUp = false;
            dialogue.HasCompared |= dialogue.IsComparing;
            dialogue.AnswerFollows = map.Contents.Offers;
        }

        if (link.Sent >= dialogue.AnswerFollows)
        {
            (dialogue.OwesAnswer, dialogue.AnswerFollows) = (false, null);
            MapWriter answer = MapWriter.Start(MapMessage.Answer, map.Name, 64);
            answer.Write(map.Now);
            answer.Write(!partners.IsCatchingUp);
            link.Connection.Send(ExchangeKind.Maps, answer.Written);
        }
    }

    private void TellPartners()
    {
        if (!partners.HaveChanged || !partners.TakesPart)
        {
            return;
        }

        partners.HaveChanged = false;
        ulong[] instances = [.. partners.All.Where(partner => partner.IsInStep).Select(partner => partner.Peer.Instance)];
        MapWriter message = MapWriter.Start(MapMessage.Partners, map.Name);
        message.Write(instances.Length);
        Array.ForEach(instances, message.Write);
        foreach (MapPartner partner in partners.All)
        {
            partner.Dialogue?.Connection.Send(ExchangeKind.Maps, message.Written);
        }
    }
}
