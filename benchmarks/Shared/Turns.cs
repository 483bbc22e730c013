using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Benchmarks;

/// <summary>
/// The systems of a comparison. They take turns, and another one begins each round, because the speed of a shared machine changes within seconds.
/// A system that fails is left out from then on, and the others continue.
/// </summary>
internal sealed class Turns<T>(int warmUp, int rounds) : IAsyncDisposable
    where T : IAsyncDisposable
{
    /// <summary>Below this share of a round, the compiler has finished. Rare code is still optimized after minutes.</summary>
    private const double CompilerShare = 0.02;
    private const int MostRoundsForCompiler = 120;

    private readonly List<(string Name, T System)> _systems = [];

    /// <summary>Asks how long the processes of a system have compiled. If it is set, a warm-up goes on until they have finished.</summary>
    public Func<T, Task<TimeSpan>>? CompilerTime { get; set; }

    public int ExitCode { get; private set; }

    public async Task AddAsync(string name, T system, Func<T, Task> start)
    {
        await Console.Error.WriteLineAsync($"starting {name}");
        _systems.Add((name, system));
        await TryAsync((name, system), () => start(system));
    }

    /// <summary>Prints the figures of each turn after the warm-up, as a JSON object with the name of the system in "who".</summary>
    public async Task TakeAsync(string title, params Func<T, Task<object>>[] measurements)
    {
        for (int round = 0; round < warmUp; round++)
        {
            await Console.Error.WriteLineAsync($"{title}: warm-up {round + 1} of {warmUp}");
            await TakeRoundAsync(round, measurements, TextWriter.Null);
        }

        if (warmUp > 0 && CompilerTime is not null)
        {
            await WaitForCompilerAsync(title, measurements, CompilerTime);
        }

        for (int round = 0; round < rounds; round++)
        {
            await Console.Error.WriteLineAsync($"{title}: round {round + 1} of {rounds}");
            await TakeRoundAsync(round, measurements, Console.Out);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((_, T system) in _systems)
        {
            await system.DisposeAsync();
        }
    }

    private async Task WaitForCompilerAsync(string title, Func<T, Task<object>>[] measurements, Func<T, Task<TimeSpan>> compilerTime)
    {
        for (int round = 0; round < MostRoundsForCompiler; round++)
        {
            double before = await CompilerSecondsAsync();
            long began = Stopwatch.GetTimestamp();
            await TakeRoundAsync(round, measurements, TextWriter.Null);
            double share = (await CompilerSecondsAsync() - before) / Stopwatch.GetElapsedTime(began).TotalSeconds;
            await Console.Error.WriteLineAsync($"{title}: the compiler has taken {share:P1} of a round");
            if (share < CompilerShare)
            {
                return;
            }
        }

        await Console.Error.WriteLineAsync($"{title}: the compiler has not finished, so the figures include it. Raise --warm-up.");
        ExitCode = 1;

        async Task<double> CompilerSecondsAsync() =>
            (await Task.WhenAll(_systems.Select(turn => compilerTime(turn.System)))).Sum(time => time.TotalSeconds);
    }

    private async Task TakeRoundAsync(int round, Func<T, Task<object>>[] measurements, TextWriter output)
    {
        foreach (Func<T, Task<object>> measure in measurements)
        {
            int first = round % Math.Max(_systems.Count, 1);
            foreach ((string Name, T System) turn in _systems[first..].Concat(_systems[..first]))
            {
                await TryAsync(turn, async () =>
                {
                    JsonNode figures = JsonSerializer.SerializeToNode(await measure(turn.System))!;
                    figures["who"] = turn.Name;
                    await output.WriteLineAsync(figures.ToJsonString());
                });
            }
        }
    }

    private async Task TryAsync((string Name, T System) turn, Func<Task> action)
    {
        try
        {
            await action();
        }
        catch (Exception exception)
        {
            await Console.Error.WriteLineAsync($"{turn.Name} has failed: {exception}");
            ExitCode = 1;
            _systems.Remove(turn);
            await turn.System.DisposeAsync();
        }
    }
}

/// <summary>The options that all comparisons have.</summary>
internal static class Turns
{
    public static Option<int> Rounds { get; } = Count("--rounds", "The number of rounds.", 9);

    public static Option<int> WarmUp { get; } = Count("--warm-up", "The number of rounds before them, in which .NET compiles.", 4, least: 0);

    public static Option<int> Milliseconds { get; } = Count("--turn", "The length of a turn, in milliseconds.", 1000, least: 10);

    public static Turns<T> Of<T>(ParseResult parsed)
        where T : IAsyncDisposable => new(parsed.GetValue(WarmUp), parsed.GetValue(Rounds));

    public static double Seconds(ParseResult parsed) => parsed.GetValue(Milliseconds) / 1000.0;

    public static Option<int> Count(string name, string description, int value, int least = 1)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => value };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, out int given) && given < least)
            {
                result.AddError($"{name} must be at least {least}, and is {given}.");
            }
        });
        return option;
    }
}
