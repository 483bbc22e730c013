using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Gossip.TestSupport;

/// <summary>Waits for a state without a notification by polling until a deadline.</summary>
internal static class Eventually
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits until a condition holds, for <see cref="Patience.Limit" /> at most.</summary>
    /// <param name="condition">What to ask.</param>
    /// <param name="expectation">What is expected, for the message when it does not come true.</param>
    public static Task Async(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string expectation = "") =>
        Async(condition, Patience.Limit, expectation);

    /// <inheritdoc cref="Async(Func{bool}, string)" />
    public static Task Async(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string expectation = "") =>
        Async(condition, Patience.Limit, expectation);

    /// <summary>Waits until a condition holds.</summary>
    /// <param name="condition">What to ask.</param>
    /// <param name="within">How long at most.</param>
    /// <param name="expectation">What is expected, for the message when it does not come true.</param>
    public static Task Async(Func<bool> condition, TimeSpan within, string expectation) =>
        Async(() => Task.FromResult(condition()), within, expectation);

    /// <inheritdoc cref="Async(Func{bool}, TimeSpan, string)" />
    public static async Task Async(Func<Task<bool>> condition, TimeSpan within, string expectation)
    {
        long started = Stopwatch.GetTimestamp();
        for (TimeSpan pause = LongestPause / 32; ; pause = pause < LongestPause / 2 ? pause * 2 : LongestPause)
        {
            // Asked before the deadline counts, however long the answer takes on a busy machine.
            bool inTime = Stopwatch.GetElapsedTime(started) < within;
            if (inTime && await condition())
            {
                return;
            }

            Assert.That(inTime, Is.True, $"{expectation}: not within {within.TotalSeconds:0.#} s");
            await Task.Delay(pause);
        }
    }
}
