namespace Gossip.TestSupport;

/// <summary>Tests against a program that Debian does not have.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method, AllowMultiple = true)]
internal sealed class RequiresCondaPeerAttribute(string program) : RequiresPeerAttribute(program)
{
    /// <inheritdoc />
    protected override string Installation { get; } = $"micromamba install --channel conda-forge {program}";
}
