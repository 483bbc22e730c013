using CsCheck;

namespace Gossip.TestSupport;

/// <summary>CsCheck takes a seed only for its first input, and draws the others afresh.</summary>
internal static class SeededGen
{
    /// <summary>
    /// Makes all inputs follow from <see cref="Seeds.One"/>. The seed that CsCheck prints with a failure then has no effect.
    /// </summary>
    public static Gen<T> Seeded<T>(this Gen<T> inputs) => new Sequence<T>(inputs, Seeds.One());

    private sealed class Sequence<T>(Gen<T> inputs, int seed) : Gen<T>
    {
        private readonly Random _seeds = new(seed);

        public override T Generate(PCG pcg, Size? min, out Size size) => inputs.Generate(new PCG(1, NextSeed()), min, out size);

        private ulong NextSeed()
        {
            lock (_seeds)
            {
                return (ulong)_seeds.NextInt64();
            }
        }
    }
}
