using System.Text;
using Gossip.Scheduling;

namespace Gossip;

/// <summary>
/// Always supplies the same seeds, to combine with other providers. For fixed seeds alone, <see cref="GossipOptions.Seeds"/> is simpler.
/// </summary>
/// <param name="seeds">The seeds; copied. Names among them are resolved again at each attempt.</param>
public sealed class StaticSeedProvider(params IEnumerable<string> seeds) : ISeedProvider
{
    private readonly string[] _seeds = CopyOf(seeds);

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) => new(_seeds);

    private static string[] CopyOf(IEnumerable<string> seeds)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        string[] copy = [.. seeds];
        return copy.Contains(null!) ? throw new ArgumentException("A seed is null.", nameof(seeds)) : copy;
    }
}

/// <summary>
/// Reads seeds from an environment variable, separated by commas, semicolons or white space. There are none while the variable is unset or
/// empty.
/// </summary>
/// <param name="variable">The name of the variable.</param>
public sealed class EnvironmentSeedProvider(string variable) : ISeedProvider
{
    private readonly string _variable = string.IsNullOrWhiteSpace(variable) || variable.Contains('=', StringComparison.Ordinal)
        ? throw new ArgumentException($"'{variable}' is not a valid name of an environment variable.", nameof(variable))
        : variable;

    /// <inheritdoc />
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(SettingText.List(Environment.GetEnvironmentVariable(_variable) ?? ""));
    }
}

/// <summary>
/// Reads seeds from a text file, one on each line. Text after a <c>#</c> is a comment, and empty lines are ignored. The file is watched:
/// while the node is alone, it reads the file once a second and tries new seeds immediately. Otherwise it reads the file whenever it may
/// try a seed, within about <see cref="GossipOptions.HealInterval"/>.
/// </summary>
/// <remarks>
/// The node watches the file by reading it. The notifications of the operating system miss changes on network volumes and in mounted
/// configuration, where a link is replaced. So it does not matter how the file changes: in place, by another file with its name, or by a
/// link that now leads elsewhere.
/// </remarks>
/// <param name="path">
/// The path of the file. The file may be created later: while it is missing, reading it fails and is tried again.
/// </param>
public sealed class FileSeedProvider(string path) : ISeedProvider
{
    /// <summary>In bytes. A longer file is refused.</summary>
    private const int MaximumBytes = 1 << 20;

    private readonly string _path = string.IsNullOrWhiteSpace(path)
        ? throw new ArgumentException("The path of a seed file is empty.", nameof(path))
        : Path.GetFullPath(path);

    /// <summary>Always <see langword="true"/>: the file is read once a second while the node is alone.</summary>
    public bool IsWatched => true;

    /// <inheritdoc />
    /// <exception cref="IOException">The file is missing, cannot be read, or is larger than 1 MiB.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be read.</exception>
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) =>
        CallerBoundary.Default.CallAsync(ReadSeedsAsync, cancellationToken);

    private async ValueTask<IReadOnlyList<string>> ReadSeedsAsync(CancellationToken cancellationToken)
    {
        await using var file = new FileStream(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 4096, FileOptions.Asynchronous);
        if (file.Length > MaximumBytes)
        {
            throw new IOException($"The seed file '{_path}' has {file.Length} bytes, but at most {MaximumBytes} are allowed.");
        }

        using var reader = new StreamReader(file, Encoding.UTF8);
        string[] lines = (await reader.ReadToEndAsync(cancellationToken)).Split('\r', '\n');
        return [.. lines.SelectMany(line => SettingText.List(line.Split('#')[0]))];
    }
}

/// <summary>
/// Combines the seeds of several providers. All of them are asked each time. One that fails does not affect the others:
/// <see cref="GetSeedsAsync"/> throws only if there are no seeds at all, and a node logs each failure. A node asks them concurrently,
/// and waits for all before it tries any seed. So a slow one delays an attempt by up to <see cref="GossipOptions.StreamTimeout"/>, or by
/// twice that if it is watched. While the node waits for its next attempt, it asks only the watched providers.
/// </summary>
/// <param name="providers">The providers, in the order of their seeds; copied.</param>
public sealed class CombinedSeedProvider(params IEnumerable<ISeedProvider> providers) : ISeedProvider
{
    private readonly ISeedProvider[] _providers = CopyOf(providers);

    /// <summary>Whether at least one of the providers is watched.</summary>
    public bool IsWatched => Array.Exists(_providers, provider => provider.IsWatched);

    /// <inheritdoc />
    /// <exception cref="AggregateException">Providers failed, and the others had no seeds.</exception>
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) =>
        CallerBoundary.Default.CallAsync(ReadSeedsAsync, cancellationToken);

    private async ValueTask<IReadOnlyList<string>> ReadSeedsAsync(CancellationToken cancellationToken)
    {
        var seeds = new List<string>();
        var failures = new List<Exception>();
        foreach (ISeedProvider provider in _providers)
        {
            try
            {
                seeds.AddRange(await provider.GetSeedsAsync(cancellationToken));
            }
            catch (Exception exception)
            {
                cancellationToken.ThrowIfCancellationRequested();
                failures.Add(exception);
            }
        }

        return seeds.Count == 0 && failures.Count > 0 ? throw new AggregateException(failures) : seeds;
    }

    /// <summary>Returns the providers that a provider consists of: itself, unless it is a combined one.</summary>
    internal static IEnumerable<ISeedProvider> PartsOf(ISeedProvider? provider) => provider switch
    {
        null => [],
        CombinedSeedProvider combined => combined._providers,
        _ => [provider],
    };

    private static ISeedProvider[] CopyOf(IEnumerable<ISeedProvider> providers)
    {
        ArgumentNullException.ThrowIfNull(providers);
        ISeedProvider[] given = [.. providers];
        return given.Contains(null!) ? throw new ArgumentException("A provider is null.", nameof(providers)) : [.. given.SelectMany(PartsOf)];
    }
}
