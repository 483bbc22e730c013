using System.Buffers;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Synchronization;

/// <summary>The answer to the joins of a burst. They all get the same members, so those are encoded and compressed once.</summary>
internal sealed class SharedAnswer(bool compress)
{
    private (MemberSnapshot Members, Task<ReadOnlyMemory<byte>> Message)? _last;

    /// <summary>Returns a push/pull message with these members, and nothing else.</summary>
    public Task<ReadOnlyMemory<byte>> GetAsync(MemberSnapshot members)
    {
        if (_last is not { } last || last.Members != members)
        {
            _last = last = (members, EncodeAsync(members));
        }

        return last.Message;
    }

    private async Task<ReadOnlyMemory<byte>> EncodeAsync(MemberSnapshot members) =>
        members.EncodedLength > Aside.LongMessage ? await Aside.CallAsync(() => Encode(members)) : Encode(members);

    private ReadOnlyMemory<byte> Encode(MemberSnapshot members)
    {
        ArrayBufferWriter<byte> plain = new(), compressed = new();
        LocalState.Write(plain, members, goodbyes: [], userState: default, join: false);
        return compress && CompressedMessage.TryCompress(plain.WrittenSpan, compressed) ? compressed.WrittenMemory : plain.WrittenMemory;
    }
}
