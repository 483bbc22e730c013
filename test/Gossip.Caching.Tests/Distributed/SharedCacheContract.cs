using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>What Gossip and Redis do, and <see cref="MemoryDistributedCache"/> does not.</summary>
internal abstract class SharedCacheContract : DistributedCacheContract
{
    private IBufferDistributedCache BufferWriter => (IBufferDistributedCache)Writer;

    private IBufferDistributedCache BufferReader => (IBufferDistributedCache)Reader;

    [Test]
    public async Task Changing_an_array_does_not_change_the_cache()
    {
        byte[] value = [1, 2, 3];
        await Writer.SetAsync("key", value, Forever);

        value[0] = 9;
        Writer.Get("key")![1] = 9;
        (await Writer.GetAsync("key"))![2] = 9;

        Assert.That(await Writer.GetAsync("key"), Is.EqualTo(Value));
    }

    [Test]
    public async Task A_cancelled_call_throws_and_changes_nothing()
    {
        var cancelled = new CancellationToken(canceled: true);
        await Writer.SetAsync("key", Value, Forever, CancellationToken.None);

        Assert.That(() => Writer.GetAsync("key", cancelled), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(() => Writer.SetAsync("key", [4], Forever, cancelled), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(() => Writer.RefreshAsync("key", cancelled), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(() => Writer.RemoveAsync("key", cancelled), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(await Reader.GetAsync("key", CancellationToken.None), Is.EqualTo(Value));
    }

    [Test]
    public async Task A_value_in_several_buffers_is_appended_to_the_destination([Values] bool isAsync)
    {
        var first = new Segment([1, 2], 0);
        var value = new ReadOnlySequence<byte>(first, 0, first.Append([3]), 1);
        var destination = new ArrayBufferWriter<byte>();
        destination.Write<byte>([0]);

        if (isAsync)
        {
            await BufferWriter.SetAsync("key", value, Forever);
        }
        else
        {
            BufferWriter.Set("key", value, Forever);
        }

        Assert.That(isAsync ? await BufferReader.TryGetAsync("key", destination) : BufferReader.TryGet("key", destination), Is.True);
        Assert.That(destination.WrittenSpan.ToArray(), Is.EqualTo(new byte[] { 0, 1, 2, 3 }));
        Assert.That(await Reader.GetAsync("key"), Is.EqualTo(Value));
    }

    [Test]
    public async Task An_empty_buffer_is_a_hit_and_a_missing_key_is_not()
    {
        var destination = new ArrayBufferWriter<byte>();

        await BufferWriter.SetAsync("empty", ReadOnlySequence<byte>.Empty, Forever);

        Assert.That((await BufferReader.TryGetAsync("empty", destination), BufferReader.TryGet("empty", destination)), Is.EqualTo((true, true)));
        Assert.That((await BufferReader.TryGetAsync("missing", destination), BufferReader.TryGet("missing", destination)), Is.EqualTo((false, false)));
        Assert.That(destination.WrittenCount, Is.Zero);
    }

    [Test]
    public async Task Reading_into_a_buffer_renews_a_sliding_expiry()
    {
        await Writer.SetAsync("key", Value, Sliding(30));

        await PassAsync(TimeSpan.FromMinutes(20));
        await BufferReader.TryGetAsync("key", new ArrayBufferWriter<byte>());
        await PassAsync(TimeSpan.FromMinutes(20));

        Assert.That(await Writer.GetAsync("key"), Is.EqualTo(Value));
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(byte[] bytes, long start) => (Memory, RunningIndex) = (bytes, start);

        public ReadOnlySequenceSegment<byte> Append(byte[] bytes) => Next = new Segment(bytes, RunningIndex + Memory.Length);
    }
}
