using System.CommandLine;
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
    private readonly List<(string Name, T System)> _systems = [];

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
        for (int round = 0; round < warmUp + rounds; round++)
        {
            await Console.Error.WriteLineAsync(round < warmUp ? $"{title}: warm-up {round + 1} of {warmUp}" : $"{title}: round {round - warmUp + 1} of {rounds}");
            foreach (Func<T, Task<object>> measure in measurements)
            {
                int first = round % Math.Max(_systems.Count, 1);
                foreach ((string Name, T System) turn in _systems[first..].Concat(_systems[..first]))
                {
                    await TryAsync(turn, async () =>
                    {
                        JsonNode figures = JsonSerializer.SerializeToNode(await measure(turn.System))!;
                        figures["who"] = turn.Name;
                        await (round < warmUp ? TextWriter.Null : Console.Out).WriteLineAsync(figures.ToJsonString());
                    });
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach ((_, T system) in _systems)
        {
            await system.DisposeAsync();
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
