using System.Diagnostics;
using System.Globalization;
using Gossip.Benchmarks;

namespace Gossip.DashboardBench;

/// <summary>Keeps a page open for a turn, as a browser does, and measures its node.</summary>
/// <param name="node">The process of the node.</param>
/// <param name="page">The address of the page, or <see langword="null"/> for a turn without one.</param>
internal sealed class Reader(Process node, Uri? page) : IAsyncDisposable
{
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 }) { DefaultRequestHeaders = { { "Accept", "text/event-stream" } } };

    public async Task<object> MeasureAsync(TimeSpan length)
    {
        TimeSpan before = await ProcessorTimeAsync();
        using var end = new CancellationTokenSource(length);
        long bytes = 0;
        try
        {
            if (page is null)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, end.Token);
            }

            await using Stream events = await _client.GetStreamAsync(page, end.Token);
            byte[] buffer = new byte[1 << 16];
            while (await events.ReadAsync(buffer, end.Token) is > 0 and int read)
            {
                bytes += read;
            }

            throw new EndOfStreamException("The page has ended.");
        }
        catch (OperationCanceledException)
        {
            return new { core_percent = (await ProcessorTimeAsync() - before) / length * 100, kb_per_second = bytes / 1e3 / length.TotalSeconds };
        }
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>From outside, the time is known only to 10 ms.</summary>
    private async Task<TimeSpan> ProcessorTimeAsync()
    {
        await node.StandardInput.WriteLineAsync();
        return TimeSpan.FromMicroseconds(double.Parse(await node.ReadLineAsync(), CultureInfo.InvariantCulture));
    }
}
