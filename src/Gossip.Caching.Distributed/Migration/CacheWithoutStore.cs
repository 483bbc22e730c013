using System.Buffers;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// The cache of an instance that has no store. It cannot know that no other instance has one. So it notes the application's
/// <see cref="LoneWrite"/>s, and hands them to the migrator when it meets one.
/// </summary>
internal sealed class CacheWithoutStore(GossipDistributedCache memory, StoreContact contact, LoneWriteLog loneWrites, Messenger messenger)
    : IBufferDistributedCache
{
    /// <summary>Whether a write is known to be a lone one before it is made. That is the usual case, and needs no continuation.</summary>
    private bool IsSurelyLone => !contact.MayRun && !memory.Map.IsBehind;

    /// <summary>Takes part in the life of the messenger, which has not started yet.</summary>
    public void Open() => LoneWriteQuestion.RequestOf(messenger)
        .Answer((question, migrator, _) => ValueTask.FromResult(Answer(LoneWriteQuestion.Read(question), migrator).ToBytes()));

    public byte[]? Get(string key) => memory.Get(key);

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => memory.GetAsync(key, token);

    public bool TryGet(string key, IBufferWriter<byte> destination) => memory.TryGet(key, destination);

    public ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default) =>
        memory.TryGetAsync(key, destination, token);

    public void Refresh(string key) => memory.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => memory.RefreshAsync(key, token);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Blocking.Run(() => SetAsync(key, value, options));

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Blocking.Run(() => SetAsync(key, value, options).AsTask());

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    public ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        long tagTime = TagRecord.TimeOf(key, value);
        bool isSurelyLone = IsSurelyLone;
        return NoteAsync(memory.SetAsync(key, value, options, token), key, tagTime, isSurelyLone);
    }

    public void Remove(string key) => Blocking.Run(() => RemoveAsync(key));

    public Task RemoveAsync(string key, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        bool isSurelyLone = IsSurelyLone;
        return NoteAsync(new ValueTask(memory.RemoveAsync(key, token)), key, tagTime: 0, isSurelyLone).AsTask();
    }

    /// <summary>Memory rejects an invalid write before it waits. That one has changed nothing, so the store's entry stays valid.</summary>
    private ValueTask NoteAsync(ValueTask write, string key, long tagTime, bool isSurelyLone)
    {
        if (!isSurelyLone)
        {
            return new ValueTask(NoteAfterAsync(write.AsTask(), key, tagTime));
        }

        if (!write.IsFaulted && !write.IsCanceled)
        {
            loneWrites.Add(key, tagTime);
        }

        return write;
    }

    private async Task NoteAfterAsync(Task write, string key, long tagTime)
    {
        await write.ConfigureAwait(false);
        if (!contact.ConfirmsWrites)
        {
            loneWrites.Add(key, tagTime);
        }

        if (!memory.Map.IsBehind)
        {
            contact.ForgetIfQuiet();
        }
    }

    /// <summary>The instance stops serving before it hands over its keys, so that it adds no more.</summary>
    private LoneWriteBatch Answer(LoneWriteQuestion question, Member migrator)
    {
        contact.Hear(question.UsesStore ? null : migrator.Name);
        if (question.UsesStore)
        {
            memory.Map.RequireAgain();
        }

        return loneWrites.Take(question.Handled);
    }
}
