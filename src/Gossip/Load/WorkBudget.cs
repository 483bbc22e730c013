using System.Net;
using Gossip.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Load;

/// <summary>
/// A token bucket for the work that a node starts beyond its probes and its gossip, so that its load does not grow with the cluster
/// (SWIM §3.1, protocol section 10). Signs of overload shrink its size and its rate, as loss does to TCP's window, and time restores them.
/// </summary>
internal sealed class WorkBudget(GossipOptions options, MemberTable table)
{
    /// <summary>In tokens: the price of pinging one member.</summary>
    public const int CostOfCheck = 1;

    /// <summary>In tokens. A cluster of up to 32 can check each of its members twice without a wait.</summary>
    private const double FullSize = 64;

    private const double TokensPerPeriod = 8;

    /// <summary>In tokens. The bucket is never smaller, so all work can start.</summary>
    private const int HighestCost = 8;

    /// <summary>An exchange costs a token for this many members.</summary>
    private const int MembersPerToken = 25;

    /// <summary>How many signs of overload add up.</summary>
    private const int MostSigns = 3;

    private const int PeriodsPerDoubling = 5;

    /// <summary>In periods. Work that waits looks at the budget at least this often.</summary>
    private const int LongestWait = 2;

    private static readonly TimeSpan s_longestPeriod = TimeSpan.FromSeconds(1);

    /// <summary>Quicker probes bring more work. Slower ones do not make the machine slower.</summary>
    private readonly TimeSpan _period =
        options.ProbeInterval > TimeSpan.Zero && options.ProbeInterval < s_longestPeriod ? options.ProbeInterval : s_longestPeriod;

    private double _tokens = FullSize;
    private long _refilled = options.TimeProvider.GetTimestamp();

    /// <summary>When the budget is whole again.</summary>
    private long _restored = options.TimeProvider.GetTimestamp();
    private long _shrunk = long.MinValue;
    private IPEndPoint? _slowPartner;

    /// <summary>The present part of the full rate, from 1/64 to 1. Any thread may read it.</summary>
    public double Share => Math.Pow(0.5, Halvings);

    /// <summary>Whether a second sign of overload has come before the budget had recovered. A single pause is only one.</summary>
    public bool HasRepeatedSigns => Halvings > HalvingsPerSign;

    /// <summary>When the delay began that last found the budget whole. The budget has been short since then, if it is now.</summary>
    public long ShortSince { get; private set; }

    /// <summary>A small cluster has little work that could keep it overloaded.</summary>
    private int HalvingsPerSign => ClusterScale.IsLarge(table.Count) ? 2 : 1;

    private double Halvings => Math.Max(0, Time.GetElapsedTime(Time.GetTimestamp(), _restored) / (PeriodsPerDoubling * _period));

    private TimeProvider Time => options.TimeProvider;

    /// <summary>Returns the tokens that some work takes. An exchange reads all members, so a larger cluster affords fewer.</summary>
    public int CostOf(WorkKind kind)
    {
        int exchange = Math.Clamp(table.Count / MembersPerToken, 1, HighestCost);
        return kind switch
        {
            WorkKind.PushPull => exchange,
            WorkKind.Watch => Math.Max(1, exchange / 2),
            _ => CostOfCheck,
        };
    }

    /// <summary>Takes tokens, if there are enough.</summary>
    public bool TrySpend(int cost)
    {
        Refill();
        if (_tokens < cost)
        {
            return false;
        }

        _tokens -= cost;
        return true;
    }

    /// <summary>Returns when to try again: when the present rate has brought the tokens, or may have grown.</summary>
    public long Due(int cost)
    {
        Refill();
        double periods = Math.Clamp((cost - _tokens) / (TokensPerPeriod * Share), 0, LongestWait);
        return Time.After(_refilled, (periods * _period) + TimeSpan.FromMilliseconds(1));
    }

    /// <summary>Notes how long after its time a wait has ended.</summary>
    public void NoteLateness(TimeSpan lateness)
    {
        if (lateness > options.ProbeTimeout / 2)
        {
            Shrink(lateness);
        }
    }

    /// <summary>
    /// Notes how long after its <see cref="Due"/> time a timer woke work. If that was prompt, the work is waiting beside an idle processor,
    /// and the budget grows faster.
    /// </summary>
    public void NoteWake(TimeSpan lateness)
    {
        if (lateness.Duration() < options.ProbeTimeout / 10)
        {
            Refill();
            _restored = Time.After(Time.GetTimestamp(), (Halvings - 1) * PeriodsPerDoubling * _period);
        }
    }

    /// <summary>
    /// Notes how long an exchange has taken, with or without an answer. One slow member says little about this node, so it counts only
    /// once in a row.
    /// </summary>
    public void NoteExchange(IPEndPoint partner, TimeSpan duration)
    {
        if (duration > 2 * options.ProbeTimeout && !partner.Equals(_slowPartner))
        {
            _slowPartner = partner;
            Shrink(duration);
        }
    }

    /// <summary>One stall delays many waits. So a delay that began before the budget last shrank does not count.</summary>
    private void Shrink(TimeSpan delay)
    {
        long now = Time.GetTimestamp();
        if (!options.Rules.YieldWhenLate || Time.After(now, -delay) < _shrunk)
        {
            return;
        }

        if (Halvings == 0)
        {
            ShortSince = Time.After(now, -delay);
        }

        Refill();
        double halvings = Math.Min(Halvings + HalvingsPerSign, MostSigns * HalvingsPerSign);
        _restored = Time.After(now, halvings * PeriodsPerDoubling * _period);
        _shrunk = now;
        Refill();
    }

    private void Refill()
    {
        long now = Time.GetTimestamp();
        double share = Share;
        double gained = Time.GetElapsedTime(_refilled, now) / _period * TokensPerPeriod * share;
        _tokens = Math.Min(_tokens + gained, Math.Max(HighestCost, FullSize * share));
        _refilled = now;
    }
}
