using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>
/// The latest publishers whose links have ended. One that comes back says what was missed. One that does not may have gone on publishing behind a
/// partition, so subscribers are warned after a while, and again when that may be over: soon after the next link with any member.
/// Guarded by <see cref="TopicExchange"/>.
/// </summary>
internal sealed class LostPublishers(TimeProvider time)
{
    private const int Maximum = 256;

    /// <summary>How long the others have to come back, after the first one has.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long a link may have been dead before that was noticed.</summary>
    private static readonly TimeSpan Unnoticed = TimeSpan.FromSeconds(30);

    /// <summary>After this time, a publisher can no longer send again what was missed (<see cref="MessageLog"/>).</summary>
    private static readonly TimeSpan FirstWarning = TimeSpan.FromSeconds(30);

    private readonly OrderedDictionary<ulong, Entry> _lost = [];
    private long _checked = time.GetTimestamp();
    private bool _wasPaused;

    /// <summary>A publisher in doubt that had to make room. Its warning is due.</summary>
    private Member? _evicted;

    private bool IsCheckLate => time.GetElapsedTime(_checked) > 1.5 * PeerLink.BetweenBeats;

    public bool IsInDoubt(ulong instance) => _lost.TryGetValue(instance, out Entry? entry) && !entry.HasClosed;

    /// <summary>Returns <see cref="Subscriber.ReceivedBefore"/> of a member that had a link before.</summary>
    public long? ReceivedBefore(ulong instance) => _lost.GetValueOrDefault(instance)?.ReceivedBefore;

    /// <summary>Returns <see cref="Subscriber.LastReceived"/> of a member that had a link before.</summary>
    public long LastReceived(ulong instance) => _lost.GetValueOrDefault(instance)?.LastReceived ?? 0;

    /// <summary>Records the end of a link.</summary>
    public void Add(ulong instance, Member member, bool hasClosed, long? receivedBefore, long lastReceived = 0)
    {
        _lost.Remove(instance);
        _lost.Add(instance, new Entry(member, time.GetTimestamp(), receivedBefore, lastReceived) { HasClosed = hasClosed, IsInDoubt = !hasClosed });
        if (_lost.Count > Maximum)
        {
            _evicted ??= _lost.GetAt(0).Value is { IsInDoubt: true } oldest ? oldest.Member : null;
            _lost.RemoveAt(0);
        }
    }

    /// <summary>
    /// Records that the process of a member has ended. If that ended its link, only its last moment is lost, which is not worth clearing every cache.
    /// A node that was paused cannot tell when the link ended.
    /// </summary>
    public void Crashed(string name)
    {
        if (!_wasPaused && !IsCheckLate
            && _lost.Values.LastOrDefault(entry => entry.Member.Name == name) is { } last && time.GetElapsedTime(last.Lost) < PeerLink.BetweenBeats)
        {
            (last.HasClosed, last.IsInDoubt, last.WaitingSince) = (true, false, null);
        }
    }

    /// <summary>Records a new link.</summary>
    /// <returns>The publishers that were lost while this member was away. It may never have heard of them.</returns>
    public (ulong Instance, Member Member)[] Linked(ulong instance)
    {
        _lost.Remove(instance, out Entry? returned);
        foreach (Entry entry in _lost.Values)
        {
            StartWaiting(entry);
        }

        return
        [
            .. from lost in _lost
               where returned is not null && time.GetElapsedTime(lost.Value.Lost, returned.Lost) < Unnoticed
               select (lost.Key, lost.Value.Member),
        ];
    }

    /// <summary>Records a publisher that another member has lost, and whose messages this one may have missed.</summary>
    public void Heard(ulong instance, Member member)
    {
        if (!_lost.ContainsKey(instance))
        {
            Add(instance, member, hasClosed: false, receivedBefore: null);
            _lost[instance].IsWarned = true;
        }

        _lost[instance].IsInDoubt = !_lost[instance].HasClosed;
        StartWaiting(_lost[instance]);
    }

    /// <summary>From now on, a publisher has only a moment to come back. That never replaces the first warning: it may still be publishing.</summary>
    private void StartWaiting(Entry entry) => entry.WaitingSince ??= entry is { IsInDoubt: true, IsWarned: true } ? time.GetTimestamp() : null;

    /// <summary>Gives up on the publishers that have not come back in time, and returns one of them. Called once in each beat.</summary>
    public Member? GiveUp()
    {
        (_wasPaused, _checked) = (IsCheckLate, time.GetTimestamp());
        Member? member = _evicted;
        _evicted = null;
        foreach (Entry entry in _lost.Values.Where(entry => entry.WaitingSince is { } since && time.GetElapsedTime(since) >= Patience))
        {
            (member, entry.IsInDoubt, entry.WaitingSince) = (entry.Member, false, null);
        }

        foreach (Entry entry in _lost.Values.Where(entry => entry is { IsInDoubt: true, IsWarned: false } && time.GetElapsedTime(entry.Lost) >= FirstWarning))
        {
            (member, entry.IsWarned) = (entry.Member, true);
        }

        return member;
    }

    private sealed record Entry(Member Member, long Lost, long? ReceivedBefore, long LastReceived)
    {
        /// <summary>Whether this node had a link with it up to its end.</summary>
        public bool HasClosed { get; set; }

        public bool IsInDoubt { get; set; }

        /// <summary>Whether the first warning is past. A publisher that this node has only heard of gets none.</summary>
        public bool IsWarned { get; set; }

        public long? WaitingSince { get; set; }
    }
}
