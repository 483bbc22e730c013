using NUnit.Framework.Interfaces;
using NUnit.Framework.Internal;

namespace Gossip.TestSupport;

/// <summary>Marks a test that calls <see cref="Seeds.Explore"/>. <c>test/explore</c> runs it, and CI does not.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ExplorerAttribute : NUnitAttribute, IApplyToTest
{
    /// <inheritdoc />
    public void ApplyToTest(Test test)
    {
        test.Properties.Add(PropertyNames.Category, "Explorer");
        test.Properties.Add(PropertyNames.Category, "Exhaustive");
    }
}
