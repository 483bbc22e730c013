using System.Buffers;
using System.Runtime.CompilerServices;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Synchronization.Joins;

/// <summary>
/// Encodes and compresses the answer once for all joins that are answered with the same members. A seed that did so for each of a wave would fall
/// behind, until it answered only nodes that had given up, and were about to try again. An answer is kept as long as its snapshot.
/// </summary>
internal sealed class JoinAnswers(bool compresses)
{
    private ConditionalWeakTable<MemberSnapshot, Task<ReadOnlyMemory<byte>>>? _answers;

    /// <summary>Returns the answer to an accepted join, with these members and nothing else, not yet encrypted.</summary>
    public Task<ReadOnlyMemory<byte>> GetAsync(MemberSnapshot members) => (_answers ??= []).GetValue(members, EncodeAsync);

    private async Task<ReadOnlyMemory<byte>> EncodeAsync(MemberSnapshot members)
    {
        return members.EncodedLength > Aside.LongMessage ? await Aside.CallAsync(Encode) : Encode();

        ReadOnlyMemory<byte> Encode()
        {
            ArrayBufferWriter<byte> message = new(), compressed = new();
            LocalState.Write(message, members, goodbyes: [], userState: default, join: false, isAccepted: true);
            return (compresses && CompressedMessage.TryCompress(message.WrittenSpan, compressed) ? compressed : message).WrittenMemory;
        }
    }
}
