using System.Collections;
using NUnit.Framework.Interfaces;

namespace Gossip.TestSupport;

/// <summary>Gives a parameter of a test the fixed seed. <c>test/explore</c> runs such tests once more, with a fresh one.</summary>
/// <param name="onceFailed">Seeds that once failed. Each is a further case of the test.</param>
[AttributeUsage(AttributeTargets.Parameter)]
internal sealed class SeedAttribute(params int[] onceFailed) : NUnitAttribute, IParameterDataSource
{
    /// <summary>The category for tests that read <see cref="Seeds.Current"/> themselves, by which <c>test/explore</c> finds them.</summary>
    public const string Category = "Seeded";

    public int[] OnceFailed => onceFailed;

    /// <inheritdoc />
    public IEnumerable GetData(IParameterInfo parameter) => OnceFailed.Prepend(Seeds.Current).Distinct();
}
