using System.Collections.Concurrent;
using System.Diagnostics;

namespace Gossip.FuzzTests;

/// <summary>
/// The kept inputs, changed by chance, for targets that wait for sockets, which AFL takes for hangs. GOSSIP_FUZZ_SECONDS says for how long
/// to go on after the first inputs.
/// </summary>
public sealed class RandomInputTests
{
    /// <summary>How many inputs each target gets at least, which takes about a second.</summary>
    private static readonly Dictionary<string, int> FirstInputs = new() { ["tls-certificate"] = 2000, ["tls-bytes"] = 100, ["tls-handshake"] = 50 };

    [Test]
    public void Every_promise_holds_for_randomly_changed_inputs(
        [Values("tls-certificate", "tls-bytes", "tls-handshake")] string name, [Seed] int seed)
    {
        FuzzTarget target = FuzzTargets.Named(name);
        byte[][] inputs = [.. target.Inputs()];
        var duration = TimeSpan.FromSeconds(int.TryParse(Environment.GetEnvironmentVariable("GOSSIP_FUZZ_SECONDS"), out int seconds) ? seconds : 0);
        var random = new Random(seed);
        long started = Stopwatch.GetTimestamp();
        int runs = 0;
        var unobserved = new ConcurrentBag<string>();
        void Note(object? sender, UnobservedTaskExceptionEventArgs failure) => unobserved.Add($"{failure.Exception}");
        TaskScheduler.UnobservedTaskException += Note;
        for (; runs < FirstInputs[name] || Stopwatch.GetElapsedTime(started) < duration; runs++)
        {
            byte[] input = Changed(inputs[random.Next(inputs.Length)], inputs, random);
            Assert.That(() => target.Run(input), Throws.Nothing, $"seed {seed}: {Convert.ToBase64String(input)}");
        }

        GC.Collect();
        GC.WaitForPendingFinalizers();
        TaskScheduler.UnobservedTaskException -= Note;
        TestContext.Out.WriteLine($"{name}: {runs} inputs of seed {seed}");
        Assert.That(unobserved, Is.Empty, $"seed {seed}");
    }

    private static byte[] Changed(byte[] input, byte[][] others, Random random)
    {
        List<byte> bytes = [.. input];
        for (int change = random.Next(1, 5); change > 0; change--)
        {
            int at = random.Next(bytes.Count + 1), length = Math.Min(random.Next(1, 9), bytes.Count - at);
            switch (random.Next(5))
            {
                case 0 when length > 0:
                    bytes[at] ^= (byte)(1 << random.Next(8));
                    break;
                case 1 when length > 0:
                    bytes[at] = (byte)random.Next(256);
                    break;
                case 2:
                    bytes.RemoveRange(at, length);
                    break;
                case 3:
                    bytes.InsertRange(at, bytes.GetRange(at, length));
                    break;
                default:
                    byte[] other = others[random.Next(others.Length)];
                    bytes.InsertRange(at, other.Skip(random.Next(other.Length + 1)).Take(random.Next(1, 17)));
                    break;
            }
        }

        return [.. bytes];
    }
}
