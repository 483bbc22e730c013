using System.Net;

namespace Gossip.Messaging.Quorums;

/// <summary>
/// What a new instance knows from seeds that list all instances. An answer that lacks this instance is older than it, and may lack others
/// too. An answer that has it also has every instance that was started before it. This rule has no clock, lock or I/O.
/// </summary>
internal sealed class ListedInstances
{
    /// <summary>How long listed addresses may stay out of reach. The pods of a lost node can stay listed for ever.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private const int MostAttemptsUnderWay = 16;
    private const int MostNamed = 5;

    private List<Listed> _others = [];
    private IReadOnlyList<JoinFailure> _unresolved = [];
    private string _staleAnswer = "There is no answer yet.";

    /// <summary>When the first answer came that had this instance.</summary>
    private TimeSpan? _listedSince;

    /// <summary>Whether this instance is listed, and all others that are listed with it have answered.</summary>
    public bool HaveAllAnswered => _listedSince is not null && !Missing.Any();

    /// <summary>Names the addresses and seeds that have not answered.</summary>
    public string MissingNames => Name([.. Missing]);

    private IEnumerable<string> Missing => _others.Where(other => !other.HasAnswered).Select(other => $"{other.Address.EndPoint}")
        .Concat(_unresolved.Select(failure => failure.Address));

    /// <summary>Whether a listed node has lately been running, and has not let this one join.</summary>
    public bool IsRejected(TimeSpan now) => _others.Exists(other => now - other.Rejected < Limit);

    /// <summary>Whether each missing address has been tried, and has been listed for the <see cref="Limit"/>.</summary>
    public bool IsOverdue(TimeSpan now) => now - _listedSince >= Limit
        && _others.Where(other => !other.HasAnswered).All(other => other.Failure is not null && now - other.Since >= Limit);

    /// <summary>Takes in an answer. Name servers have separate caches, so a stale answer can follow a current one.</summary>
    public void Hear(SeedAnswer answer, TimeSpan now)
    {
        if (answer.Own.Count == 0)
        {
            _staleAnswer = answer.Failures is [var failure, ..]
                ? failure.Error.Message
                : $"They list {Name([.. answer.Others.Select(other => $"{other.EndPoint}")])}.";
            return;
        }

        _listedSince ??= now;
        _unresolved = answer.Failures;

        // With both IP versions, each instance is listed twice, and may listen on only one of its addresses.
        _others =
        [
            .. from address in answer.Others
               where answer.Own.Any(own => own.EndPoint.AddressFamily == address.EndPoint.AddressFamily)
               select _others.Find(other => other.Address.Equals(address)) ?? new Listed(address, now),
        ];
    }

    /// <summary>Returns the addresses to try now. The caller ends each attempt with <see cref="Listed.EndAttempt"/>.</summary>
    /// <param name="linked">The addresses of the peers, which need no attempt.</param>
    public List<Listed> BeginAttempts(IReadOnlySet<IPEndPoint> linked)
    {
        ILookup<bool, Listed> byLink = _others.ToLookup(other => linked.Contains(other.Address.EndPoint));
        foreach (Listed other in byLink[true])
        {
            other.Answer();
        }

        int room = MostAttemptsUnderWay - _others.Count(other => other.IsBeingTried);
        List<Listed> due = [.. byLink[false].Where(other => !other.IsBeingTried).OrderBy(other => other.Attempts).Take(room)];
        due.ForEach(other => other.BeginAttempt());
        return due;
    }

    /// <summary>Says what is missing, as sentences.</summary>
    public string Explain(IPEndPoint own)
    {
        if (_listedSince is null)
        {
            return $"The seeds do not list this instance, {own}, so they may lack others too. {_staleAnswer} "
                + "A DNS cache can explain that for half a minute. Otherwise, check that the name lists instances that are not ready.";
        }

        if (_others.Find(other => other.IsRejecting) is { } rejecting)
        {
            return "A listed instance is running, but joining it failed. Check that both have the same key and ClusterName. "
                + rejecting.Failure;
        }

        return HaveAllAnswered
            ? "This instance has found no other that serves."
            : $"The seeds also list {MissingNames}, which this instance does not reach. It waits for {Limit.TotalSeconds:0} s, "
                + "or for as long as a registry lists them. Check firewalls and network policies.";
    }

    private static string Name(string[] all) =>
        string.Join(", ", all.Take(MostNamed)) + (all.Length > MostNamed ? $" and {all.Length - MostNamed} more" : "");

    /// <summary>The address of another instance.</summary>
    internal sealed class Listed(NodeAddress address, TimeSpan since)
    {
        public NodeAddress Address => address;

        /// <summary>When it was first listed.</summary>
        public TimeSpan Since => since;

        /// <summary>When it last rejected this instance, unless it has answered since.</summary>
        public TimeSpan? Rejected { get; private set; }

        public int Attempts { get; private set; }

        public bool IsBeingTried { get; private set; }

        public bool HasAnswered { get; private set; }

        public JoinFailure? Failure { get; private set; }

        /// <summary>A refused connection is no rejection: a network policy can cause it, and so does a process that has ended.</summary>
        public bool IsRejecting => Failure is { IsRefusal: true };

        public void BeginAttempt()
        {
            Attempts++;
            IsBeingTried = true;
        }

        public void EndAttempt(JoinFailure? failure, TimeSpan now)
        {
            IsBeingTried = false;
            if (failure is null)
            {
                Answer();
                return;
            }

            HasAnswered = false;
            Failure = failure;
            if (IsRejecting)
            {
                Rejected = now;
            }
        }

        public void Answer()
        {
            HasAnswered = true;
            Failure = null;
            Rejected = null;
        }
    }
}
