using System.Globalization;
using System.Net;

namespace Gossip.ChaosTests.Deployments;

/// <summary>A user who logs in once, counts requests in the session, and checks every answer. It makes one request at a time.</summary>
internal sealed class Visitor(string name, Action<string> complain)
{
    private CookieContainer _cookies = new();
    private int _count;

    /// <summary>Requests that have failed since the last answer. Each may have been counted.</summary>
    private int _unanswered;

    /// <returns>Whether the site has answered.</returns>
    public async Task<bool> VisitAsync(SiteClient site)
    {
        (string? text, bool wasSent) = await site.GetAsync(_count == 0 ? $"/visit?login={name}" : "/visit", _cookies);
        if (text is null)
        {
            _unanswered += wasSent ? 1 : 0;
            return false;
        }

        string[] words = text.Split(' ');
        int count = int.Parse(words[1], CultureInfo.InvariantCulture);
        bool hasLogin = words[0] == name;
        bool hasSession = count > _count && count <= _count + 1 + _unanswered + site.Repeats;
        if (!hasLogin || !hasSession)
        {
            complain($"{DateTime.UtcNow:HH:mm:ss.fff} {name} at {site.Name}:{(hasLogin ? "" : " login lost")}{(hasSession ? "" : $" session has {count} after {_count}")}");
            (_cookies, count) = (new CookieContainer(), 0);
        }

        (_count, _unanswered) = (count, 0);
        return true;
    }
}
