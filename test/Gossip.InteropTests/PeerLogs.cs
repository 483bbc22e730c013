using Gossip.InteropTests.Processes;

namespace Gossip.InteropTests;

/// <summary>Finds the errors that the Go programs of a test have logged, and that the test has not announced.</summary>
internal sealed class PeerLogs
{
    private static readonly string[] s_errorMarks =
        ["[ERR]", "[ERROR]", "level=error", "level=ERROR", "panic:", "Conflicting address", "name conflict"];

    /// <summary>A peer logs these when a member ends or stalls during a connection, which any test may cause.</summary>
    private readonly List<string> _expected =
        ["connection refused", "connection reset", "broken pipe", "closed network connection", "i/o timeout", ": EOF"];

    /// <summary>Allows errors that contain one of these texts.</summary>
    public void Expect(params string[] texts) => _expected.AddRange(texts);

    /// <summary>Allows errors about another key or label. memberlist reads an encrypted packet as an indirect ping.</summary>
    public void ExpectUnreadableMessages() =>
        Expect("failed to receive", "Decrypt packet failed", "invalid msgType", "indirect ping", "unacceptable label");

    public string[] FindUnexpected(IEnumerable<IParticipant> participants) =>
    [
        .. from peer in participants
           where peer is SerfAgent or MemberlistPeer or AlertmanagerServer or PlainPeer
           from line in peer.Transcript.Split('\n')
           where ContainsAny(line, s_errorMarks) && !ContainsAny(line, _expected)
           select $"{peer.Name}: {line}",
    ];

    private static bool ContainsAny(string line, IEnumerable<string> texts) =>
        texts.Any(text => line.Contains(text, StringComparison.Ordinal));
}
