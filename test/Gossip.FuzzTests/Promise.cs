using System.Diagnostics.CodeAnalysis;

namespace Gossip.FuzzTests;

/// <summary>What must hold for any bytes. Not an assertion of the test framework: the fuzzer runs without one.</summary>
internal static class Promise
{
    public static void Holds([DoesNotReturnIf(false)] bool condition, string promise)
    {
        if (!condition)
        {
            throw new BrokenPromiseException(promise);
        }
    }

    public static void SameBytes(ReadOnlySpan<byte> actual, ReadOnlySpan<byte> expected, string promise)
    {
        if (!actual.SequenceEqual(expected))
        {
            throw new BrokenPromiseException($"{promise}: {Convert.ToHexString(actual)} is not {Convert.ToHexString(expected)}");
        }
    }

    public static void Equal<T>(T actual, T expected, string promise)
    {
        if (!EqualityComparer<T>.Default.Equals(actual, expected))
        {
            throw new BrokenPromiseException($"{promise}: {actual} is not {expected}");
        }
    }

    /// <summary>Code that is warm allocates nothing. The least of a few runs counts: the runtime allocates too when it recompiles code.</summary>
    public static void AllocatesNothing(Action action)
    {
        long allocated = long.MaxValue;
        for (int run = 0; run < 5 && allocated > 0; run++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            action();
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        }

        if (allocated != 0)
        {
            throw new BrokenPromiseException($"Allocates nothing: {allocated} bytes were");
        }
    }
}

/// <summary>Something that must hold does not.</summary>
internal sealed class BrokenPromiseException(string promise) : Exception(promise);
