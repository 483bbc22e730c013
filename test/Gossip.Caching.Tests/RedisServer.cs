using System.Net;
using StackExchange.Redis;

namespace Gossip.Caching.Tests;

/// <summary>A redis-server on this machine that keeps nothing. It ends with this process, even if that is killed.</summary>
internal sealed class RedisServer(ChildProcess process, IPEndPoint endPoint) : IAsyncDisposable
{
    public string Address { get; } = $"{endPoint}";

    public static async Task<RedisServer> StartAsync()
    {
        IPEndPoint endPoint = FreePort.Next();
        var process = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{endPoint.Port}", "--save", "", "--appendonly", "no"]);
        await process.Output.WaitForAsync(line => line.Contains("Ready to accept", StringComparison.Ordinal), Patience.Limit, "Redis starts");
        return new RedisServer(process, endPoint);
    }

    public Task<ConnectionMultiplexer> ConnectAsync() =>
        ConnectionMultiplexer.ConnectAsync($"{Address},allowAdmin=true,connectTimeout={Patience.Limit.TotalMilliseconds}");

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
