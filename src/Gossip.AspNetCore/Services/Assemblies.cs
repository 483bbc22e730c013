using System.Reflection;
using System.Reflection.Metadata;

namespace Gossip.AspNetCore.Services;

/// <summary>Tells what a loaded assembly is and uses, without loading its types.</summary>
internal static class Assemblies
{
    public static bool HasPrefix(this Assembly assembly, string prefix) =>
        assembly.FullName?.StartsWith(prefix, StringComparison.Ordinal) == true;

    /// <summary>Returns whether its code may use a type or member of this name. A native program cannot rule that out.</summary>
    public static unsafe bool MayUse(this Assembly assembly, ReadOnlySpan<byte> name) =>
        !assembly.TryGetRawMetadata(out byte* metadata, out int length) || new ReadOnlySpan<byte>(metadata, length).IndexOf(name) >= 0;
}
