namespace Gossip.Tests.Documentation.Samples;

#region relay by kind
public sealed class RelayByKind : IMessageRelay
{
    private const byte ForAll = 1; // the first byte of the program's broadcasts
    private readonly RelayOnce _once = new();

    public RelayDecision Decide(UserMessage message) =>
        message.Payload.Span[0] == ForAll ? _once.Decide(message) : RelayDecision.Deliver;

    public void Broadcasting(ReadOnlySpan<byte> message) => _once.Broadcasting(message);
}
#endregion
