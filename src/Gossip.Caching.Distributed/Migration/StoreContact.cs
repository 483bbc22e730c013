using Gossip.Messaging;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>What an instance without the store has last heard from the instances with one. Can be called from any thread.</summary>
internal sealed class StoreContact(Messenger messenger, TimeProvider time)
{
    /// <summary>A migrator asks five times a second.</summary>
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(1);

    /// <summary>After this long without a question, the instances with the store have stopped, or this one serves without them.</summary>
    private static readonly TimeSpan TimeToForget = TimeSpan.FromSeconds(10);

    private Contact? _last;

    /// <summary>Whether an instance with the store may be running, which would move the entries while this one is out of touch.</summary>
    public bool MayRun => Volatile.Read(ref _last) is not null;

    /// <summary>Whether a migrator that uses memory is in touch, so that it has each write that returns now.</summary>
    public bool ConfirmsWrites => Volatile.Read(ref _last) is { Migrator: { } migrator } last
        && time.GetElapsedTime(last.At) < LongestGap && !messenger.IsSilent(migrator);

    /// <param name="migrator">The name of the instance that has been heard, if it is the migrator and uses memory.</param>
    public void Hear(string? migrator) => Volatile.Write(ref _last, new Contact(migrator, time.GetTimestamp()));

    /// <summary>Only to be called while this instance serves. Otherwise it may be the one that is out of touch.</summary>
    public void ForgetIfQuiet()
    {
        if (Volatile.Read(ref _last) is { } last && time.GetElapsedTime(last.At) > TimeToForget)
        {
            Interlocked.CompareExchange(ref _last, null, last);
        }
    }

    private sealed record Contact(string? Migrator, long At);
}
