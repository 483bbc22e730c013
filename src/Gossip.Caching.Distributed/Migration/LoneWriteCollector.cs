using Gossip.Caching.Distributed.Store;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// Fetches the <see cref="LoneWrite"/>s of the instances without the store. A store has no write times, so such a write cannot be ordered
/// against the store's entry, or against a copy of that entry in memory. Both are removed: losing a session is safe, and reviving one is
/// not. Only for the loop of the <see cref="Migrator"/>.
/// </summary>
internal sealed class LoneWriteCollector(
    IDistributedCache store, IDistributedCache memory, Roster roster, PlaceHistory history, CacheContext context)
{
    private const int MostCalls = 32;

    private readonly Request<byte[], byte[]> _request = LoneWriteQuestion.RequestOf(context.Messenger);

    /// <summary>The last batch that was logged. One that fails is fetched again.</summary>
    private Guid _logged;

    /// <param name="usesStore">Whether the entries are in the store. The instances then stop serving until they are in memory.</param>
    /// <param name="cancellationToken">Ends the step.</param>
    public async Task CollectAsync(bool usesStore, CancellationToken cancellationToken)
    {
        // A silent instance keeps its writes until it answers again.
        foreach (Instance other in roster.Others)
        {
            if (other.Kind == InstanceKind.MemoryOnly && !context.Messenger.IsSilent(other.Member.Name))
            {
                await CollectAsync(other.Member, usesStore, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static Task DropAsync(IDistributedCache cache, LoneWrite write, CancellationToken token) =>
        write.TagTime == 0 ? cache.RemoveAsync(write.Key, token) : TagRecord.KeepLaterAsync(cache, write.Key, write.TagTime, token);

    private static Task ForEachAsync(IEnumerable<LoneWrite> writes, Func<LoneWrite, CancellationToken, Task> call, CancellationToken token)
    {
        var limits = new ParallelOptions { MaxDegreeOfParallelism = MostCalls, CancellationToken = token };
        return Parallel.ForEachAsync(writes, limits, (write, either) => new ValueTask(call(write, either)));
    }

    private async Task CollectAsync(Member member, bool usesStore, CancellationToken cancellationToken)
    {
        var question = new LoneWriteQuestion(usesStore, Guid.Empty);
        while (await TryAskAsync(member, question, cancellationToken).ConfigureAwait(false) is { IsEmpty: false } batch)
        {
            await HandleAsync(batch, member, usesStore, cancellationToken).ConfigureAwait(false);
            question = question with { Handled = batch.Id };
        }
    }

    /// <returns><see langword="null"/> if the instance does not answer, as one of an earlier version never does.</returns>
    private async Task<LoneWriteBatch?> TryAskAsync(Member member, LoneWriteQuestion question, CancellationToken cancellationToken)
    {
        try
        {
            return LoneWriteBatch.Read(await _request.AskAsync(member, question.ToBytes(), cancellationToken).ConfigureAwait(false));
        }
        catch (RequestFailedException)
        {
            return null;
        }
    }

    private async Task HandleAsync(LoneWriteBatch batch, Member member, bool usesStore, CancellationToken token)
    {
        // A write since the entries have left the store is later than their copies, so it stays in memory.
        TimeSpan sinceStore = history.SinceStore ?? TimeSpan.MaxValue;
        LoneWrite[] rivals = [.. batch.Writes.Where(write => usesStore || write.Age >= sinceStore)];
        bool lacksRivals = batch.Forgotten is { } age && (usesStore || age >= sinceStore);
        Report(batch, member, lost: rivals.Count(write => write.TagTime == 0), lacksRivals);

        // While the store is in use, memory keeps nothing, not even the record of a tag.
        await ForEachAsync(
            rivals,
            (write, either) => usesStore ? memory.RemoveAsync(write.Key, either) : DropAsync(memory, write, either),
            token).ConfigureAwait(false);

        // Also if the entries are in memory: the store may never have been cleared, and must not bring these keys back after a return.
        await ForEachAsync(batch.Writes, (write, either) => DropAsync(store, write, either), token).ConfigureAwait(false);
    }

    private void Report(LoneWriteBatch batch, Member member, int lost, bool lacksRivals)
    {
        if (batch.Id == _logged)
        {
            return;
        }

        _logged = batch.Id;
        if (lost > 0)
        {
            context.Log.LoneWritesLost(lost, member.Name);
        }

        if (lacksRivals)
        {
            context.Log.LoneWritesUnknown($"{member.Name} has changed more keys than it can remember.");
        }
    }
}
