namespace Gossip.Caching.Tests;

/// <summary>What calls return or throw, so that a cache with Gossip can be compared with the same one without it.</summary>
internal sealed class Outcomes
{
    /// <summary>Keys and tags. One is there twice, and one has half of a surrogate pair.</summary>
    private static readonly string[] Names = [null!, "", " ", "*", "price", "price", "größe", "a\nb", "a\ud800", new('x', 1024), new('x', 100_000)];

    private readonly List<string> _lines = [];

    public static IEnumerable<(string Name, CancellationToken Token)> Arguments =>
        from name in Names from token in new[] { CancellationToken.None, new(canceled: true) } select (name, token);

    public IReadOnlyList<string> Lines => _lines;

    /// <summary>Describes the arguments of the following calls.</summary>
    public void Begin(string? name, CancellationToken token) => _lines.Add($"name {Array.IndexOf(Names, name)}, cancelled {token.IsCancellationRequested}");

    public Task AddAsync(string call, Func<ValueTask> action) => AddAsync(call, async () =>
    {
        await action();
        return "returned";
    });

    public async Task AddAsync<T>(string call, Func<ValueTask<T>> action)
    {
        try
        {
            _lines.Add($"{call}: {await action()}");
        }
        catch (Exception exception)
        {
            _lines.Add($"{call}: {exception.GetType()} {(exception as ArgumentException)?.ParamName}");
        }
    }
}
