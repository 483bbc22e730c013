using System.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// Knows which members answer offers. They announce it, but memberlist and earlier versions relay an announcement without that field.
/// So while there are broadcasts, the other members are asked with an empty offer, which those ignore. Callers hold the outbox's lock.
/// </summary>
internal sealed class OfferSupport(NodeContext node, Lock gate)
{
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Well within the time for which broadcasts are kept.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(10);

    private readonly Pace _pace = new(node.Time, s_shortestPause, burst: 64);
    private Dictionary<string, Question> _questions = [];
    private MemberSnapshot? _seen;
    private long _roster = -1;
    private bool _hasOthers;
    private TimeSpan _nextRound;

    /// <summary>Rises whenever the members change that broadcasts can be pushed to.</summary>
    public long Version { get; private set; }

    /// <summary>Whether some member gets broadcasts only by gossip. A failed one counts, because gossip still goes to it.</summary>
    public bool NeedsGossip()
    {
        Update();
        return _hasOthers;
    }

    public bool Answers(Member member) =>
        _questions.TryGetValue(member.Name, out Question? question) ? question.IsAnswered : member.AnswersOffers;

    /// <summary>Follows the member table. An answer holds for one incarnation, because the next may be another program.</summary>
    public void Update()
    {
        Debug.Assert(gate.IsHeldByCurrentThread, "The outbox is locked.");
        MemberSnapshot members = node.Table.Snapshot;
        if (members.Roster == _roster && (_seen is null || _seen == members))
        {
            return;
        }

        Dictionary<string, Question> questions = [];
        foreach (Member member in members.All.Where(member => member.State != MemberState.Left && !node.Local.IsHere(member)))
        {
            if (_questions.TryGetValue(member.Name, out Question? known) && known.Member.Incarnation == member.Incarnation)
            {
                questions.Add(member.Name, known);
            }
            else if (!member.AnswersOffers)
            {
                questions.Add(member.Name, new Question(member));
            }
        }

        _questions = questions;
        _roster = members.Roster;
        _seen = questions.Count > 0 ? members : null;
        _nextRound = TimeSpan.Zero;
        Change();
    }

    /// <summary>Stops believing a member's announcement. Another program has taken its name, address and incarnation.</summary>
    public void Doubt(Member member)
    {
        _questions[member.Name] = new Question(member);
        _roster = -1;
    }

    /// <summary>Adds the questions that are due to a list.</summary>
    public void Ask(TimeSpan now, FeedSettings settings, List<(Member Receiver, List<byte[]> Messages)> outgoing)
    {
        if (!_hasOthers || now < _nextRound)
        {
            return;
        }

        _nextRound = now + s_shortestPause;
        foreach (Question question in _questions.Values.Where(each => !each.IsAnswered && each.Due <= now).OrderBy(each => each.Due))
        {
            if (!_pace.TryTake())
            {
                return;
            }

            question.Token ??= settings.NextToken();
            question.Due = now + question.Pause;
            question.Pause = TimeSpan.FromTicks(Math.Min(2 * question.Pause.Ticks, s_longestPause.Ticks));
            outgoing.Add((question.Member, [new BroadcastOffer(question.Token.Value, Stamp: 0, settings.Name, []).Encode()]));
        }
    }

    /// <summary>Takes an answer, which may belong to a question.</summary>
    public void Accept(ulong token)
    {
        if (_hasOthers && _questions.Values.FirstOrDefault(each => each.Token == token) is { IsAnswered: false } question)
        {
            question.IsAnswered = true;
            Change();
        }
    }

    private void Change()
    {
        _hasOthers = _questions.Values.Any(question => !question.IsAnswered);
        Version++;
    }

    private sealed class Question(Member member)
    {
        public Member Member => member;

        public ulong? Token { get; set; }

        public bool IsAnswered { get; set; }

        public TimeSpan Due { get; set; }

        public TimeSpan Pause { get; set; } = s_shortestPause;
    }
}
