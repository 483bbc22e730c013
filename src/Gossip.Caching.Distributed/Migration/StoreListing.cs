using System.Runtime.CompilerServices;
using ListedEntry = System.Collections.Generic.KeyValuePair<string, Microsoft.Extensions.Caching.Distributed.DistributedCacheEntryOptions>;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// The application's listing of the store. Writes wait during a move, so a listing that hangs is abandoned, and the move fails. The next
/// try waits twice as long. Only for the loop of the <see cref="Migrator"/>.
/// </summary>
internal sealed class StoreListing(Func<CancellationToken, IAsyncEnumerable<ListedEntry>> list, TimeProvider time)
{
    public const string Option = $"{nameof(GossipDistributedCacheOptions)}.{nameof(GossipDistributedCacheOptions.ListStore)}";

    private static readonly TimeSpan LongestLimit = TimeSpan.FromDays(1);

    /// <summary>For each entry. A scan of a large store can take long to find the next key with its prefix.</summary>
    private TimeSpan _limit = TimeSpan.FromMinutes(5);

    /// <exception cref="MoveRefusedException">The listing hangs.</exception>
    public async IAsyncEnumerable<ListedEntry> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        IAsyncEnumerator<ListedEntry> entries = list(abandoned.Token).GetAsyncEnumerator(abandoned.Token);
        Task<bool>? hanging = null;
        try
        {
            while (true)
            {
                Task<bool> next = entries.MoveNextAsync().AsTask();

                // A listing that heeds its token ends by itself, and can then be disposed.
                await ((Task)next).WaitAsync(_limit, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!next.IsCompleted)
                {
                    hanging = next;
                    throw GiveUp();
                }

                if (!await next.ConfigureAwait(false))
                {
                    yield break;
                }

                yield return entries.Current;
            }
        }
        finally
        {
            if (hanging is null)
            {
                await entries.DisposeAsync().ConfigureAwait(false);
            }
            else
            {
                await abandoned.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _ = DisposeLateAsync(entries, hanging); // it may never end, so it cannot be awaited
            }
        }
    }

    /// <summary>The move has already failed for the hang, so a later failure of this listing says nothing new.</summary>
    private static async Task DisposeLateAsync(IAsyncEnumerator<ListedEntry> entries, Task hanging)
    {
        await hanging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await entries.DisposeAsync().AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private MoveRefusedException GiveUp()
    {
        string reason = $"{Option} has listed nothing for {_limit.TotalSeconds:0} s. The move is tried again, and then waits longer.";
        _limit = _limit < LongestLimit / 2 ? _limit * 2 : LongestLimit;
        return new MoveRefusedException(reason);
    }
}
