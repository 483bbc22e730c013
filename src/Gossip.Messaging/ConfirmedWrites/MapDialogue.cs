using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;
using Gossip.Wire;

namespace Gossip.Messaging.ConfirmedWrites;

/// <summary>
/// The questions and answers on one link of a map with confirmed writes. An answer follows all entries that its sender had to send, and the
/// first question of each term begins with a comparison. Each side has at most one question open. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapDialogue(MapState map, MapLink link)
{
    /// <summary>Half as many removals as any map remembers. So the <see cref="Coverage"/> is ahead of those that it forgets.</summary>
    private const int EndingsForQuestion = 128;

    private long _askedAt;
    private long _askedAtEndings;
    private int? _askedTerm;
    private bool _awaitsAnswer;
    private bool _owesAnswer;
    private bool _isComparing;

    /// <summary>The <see cref="MapContents.Offers"/> that the answer follows, once that is known.</summary>
    private long? _answerFollows;

    /// <summary>The term of the last question that was answered.</summary>
    public int? AnsweredTerm { get; private set; }

    /// <summary>Whether the member has got all that this copy had before the link.</summary>
    public bool HasCompared { get; private set; }

    /// <summary>Whether to ask although the term is the same. Questions also keep the time for stamps equal.</summary>
    public bool IsDue { get; set; }

    /// <summary>Returns whether the member has handled everything up to a <see cref="MapContents.Offers"/>.</summary>
    public bool Has(long offer) => HasCompared && link.Delivered >= offer;

    public void Ask(int term, MapLinks links)
    {
        map.AssertLocked();
        bool compares = _askedTerm != term;
        IsDue |= map.Contents.Shared.Endings - _askedAtEndings >= EndingsForQuestion;
        bool hasQuestion = compares || IsDue;
        bool mayAsk = !_awaitsAnswer && !map.IsWithdrawn;
        if (!hasQuestion || !mayAsk)
        {
            return;
        }

        _awaitsAnswer = true;
        _askedTerm = term;
        IsDue = false;
        _askedAt = map.Now;
        _askedAtEndings = map.Contents.Shared.Endings;
        MapWriter question = MapWriter.Start(MapMessage.Question, map.Name, compares ? 9000 : 64);
        question.Write(map.Clock.Age);
        question.Write(_askedAt);
        question.Write(compares);
        if (compares)
        {
            links.Summarize(question, hasBuckets: true);
        }

        link.Send(question.Written);
    }

    public void ReceiveQuestion(ref MapReader reader, MapDifferences differences)
    {
        link.ToOwnAge(reader.ReadTime());
        map.Follow(reader.ReadTime());
        _isComparing = reader.ReadByte() != 0;
        _owesAnswer = true;
        _answerFollows = null;
        if (_isComparing)
        {
            link.Summary = MapSummary.Read(ref reader);
            differences.SendDifferences(link, ref reader);
        }
    }

    public void ReceiveAnswer(ref MapReader reader)
    {
        if (!_awaitsAnswer)
        {
            throw new WireException("A member answered a question about a map that was not asked.");
        }

        map.Follow(reader.ReadTime());
        bool isCurrent = !reader.IsAtEnd && reader.ReadByte() != 0;
        link.ClockBefore.Answered(reader.IsAtEnd ? null : reader.ReadTime());
        _awaitsAnswer = false;
        AnsweredTerm = _askedTerm;
        if (AnsweredTerm is not null)
        {
            link.Coverage.Answered(_askedAt, isCurrent);
        }
    }

    /// <summary>This copy was discarded, so the answers to the questions so far do not count.</summary>
    public void Restart()
    {
        _askedTerm = null;
        AnsweredTerm = null;
        link.Coverage.Restart();
    }

    /// <summary>The member does not take part yet, and will not answer.</summary>
    public void ForgetQuestion()
    {
        _awaitsAnswer = false;
        _askedTerm = null;
    }

    /// <summary>Answers, if that is due.</summary>
    /// <returns>Whether it has just become due.</returns>
    public bool Answer(bool isCurrent)
    {
        bool isOpen = _owesAnswer && _answerFollows is null;
        bool isDue = isOpen && (!_isComparing || link.HasSentAll);
        if (isDue)
        {
            HasCompared |= _isComparing;
            _answerFollows = map.Contents.Offers;
        }

        if (link.Sent >= _answerFollows)
        {
            _owesAnswer = false;
            _answerFollows = null;
            MapWriter answer = MapWriter.Start(MapMessage.Answer, map.Name, 64);
            answer.Write(map.Now);
            answer.Write(isCurrent);
            answer.Write(link.ClockBefore.Own);
            link.Send(answer.Written);
        }

        return isDue;
    }
}
