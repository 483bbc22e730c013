using System.Net;

namespace Gossip.InteropTests.Differential;

/// <summary>The nodes of the differential test. Their addresses exist only in memory.</summary>
internal static class Cast
{
    /// <summary>The name of both nodes under test.</summary>
    public const string Self = "self";

    public static MemberVersions UsualVersions { get; } = new(1, 5, 2, 0, 0, 0);

    public static IPEndPoint SelfAddress { get; } = IPEndPoint.Parse("10.0.0.1:7946");

    /// <summary>The test itself. It is a member, so that it gets the gossip, and it sends all updates and push/pulls.</summary>
    public static Entry Observer { get; } = new("observer", MemberState.Alive, 1, IPEndPoint.Parse("10.0.0.2:7946"), [], UsualVersions);

    /// <summary>The members that the updates are about, besides <see cref="Self"/>.</summary>
    public static IReadOnlyList<string> Others { get; } = ["a", "b", "c"];
}
