namespace Gossip.ChaosTests.Platforms;

/// <summary>Tests that need the Wine and the .NET for Windows of test/on-wine.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class RequiresWineAttribute()
    : RequiresPeerAttribute(Path.Combine(Repository.Root, "artifacts", "wine", "Program Files", "dotnet", "dotnet.exe"))
{
    /// <inheritdoc />
    protected override string Installation => "run test/Wine/install, and then the tests, as root";
}
