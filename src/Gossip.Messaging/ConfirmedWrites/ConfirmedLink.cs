using Gossip.Messaging.Maps;

namespace Gossip.Messaging.ConfirmedWrites;

/// <summary>What a map with confirmed writes keeps for each link, in <see cref="MapLink.Notes"/>.</summary>
internal sealed record ConfirmedLink(MapDialogue Dialogue, LinkCoverage Coverage);

internal static class ConfirmedLinkExtensions
{
    extension(MapLink link)
    {
        public MapDialogue Dialogue => ((ConfirmedLink)link.Notes!).Dialogue;

        public LinkCoverage Coverage => ((ConfirmedLink)link.Notes!).Coverage;
    }
}
