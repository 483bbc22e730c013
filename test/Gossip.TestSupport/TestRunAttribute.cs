using NUnit.Framework.Interfaces;

namespace Gossip.TestSupport;

/// <summary>What happens before and after all tests of an assembly. test/Directory.Build.props applies it to every test project.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class TestRunAttribute : TestActionAttribute
{
    /// <inheritdoc />
    public override ActionTargets Targets => ActionTargets.Suite;

    /// <inheritdoc />
    public override void AfterTest(ITest test) => TemporaryFolder.Remove();
}
