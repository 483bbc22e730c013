using Gossip.TestSupport.Processes;

namespace Gossip.TestSupport;

/// <summary>Tests that build a program with the source of memberlist.</summary>
/// <param name="file">A file that the version must have.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method, AllowMultiple = true)]
internal sealed class RequiresMemberlistAttribute(string file = "memberlist.go")
    : RequiresPeerAttribute($"{MemberlistProgram.GoPath}/src/github.com/hashicorp/memberlist/{file}")
{
    /// <inheritdoc />
    protected override string Installation => "run test/peers/install, and set GOSSIP_GOPATH";
}
