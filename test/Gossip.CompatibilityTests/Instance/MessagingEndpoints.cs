using System.Collections.Concurrent;
using Gossip.Messaging;

namespace Gossip.CompatibilityTests.Instance;

/// <summary>The message, request, answer and map value of these tests.</summary>
/// <param name="Product">Any text.</param>
/// <param name="Amount">Any number.</param>
public sealed record Price(string Product, decimal Amount);

/// <summary>A request that no instance answers.</summary>
public sealed record Unanswered(string Text);

/// <summary>Offers one subscription, one kind of request, one map and one group of shards over HTTP.</summary>
internal sealed class MessagingEndpoints
{
    private const int ShardCount = 16;

    private readonly ConcurrentQueue<string> _received = new();
    private readonly ConcurrentQueue<string> _missed = new();
    private Messenger _messenger = null!;
    private Subscription<Price> _subscription = null!;
    private ReplicatedMap<Price> _map = null!;
    private Shards _shards = null!;

    public MessagingEndpoints(IEndpointRouteBuilder app)
    {
        app.MapGet("/links", () => _messenger.LinkCount);
        app.MapPost("/leave", async () => { await _messenger.Cluster.LeaveAsync(); });
        app.MapPost("/rotate", async () => (await _messenger.RotateKeyAsync(Security.Keyring.GenerateKey())).IsComplete);

        app.MapPost("/topics/{topic}/subscribe", async (string topic) => await _subscription.AddAsync(topic));
        app.MapPost("/topics/{topic}/publish", PublishAsync);
        app.MapGet("/received", () => _received);
        app.MapGet("/missed", () => _missed);

        app.MapPost("/ask/{member}", (string member, string product) => FailureOrAsync(() =>
            _messenger.AskAsync<Price, Price>(Member(member), new Price(product, 1.25m))));
        app.MapPost("/ask/{member}/unanswered", (string member) => FailureOrAsync(() =>
            _messenger.AskAsync<Unanswered, Price>(Member(member), new Unanswered(""))));
        app.MapPost("/ask", (string product) => _messenger.AskAllAsync<Price, Price>(new Price(product, 1.25m)).Select(answer => $"{answer.Value?.Product}"));

        app.MapGet("/map", () => _map.ToDictionary(entry => entry.Key, entry => entry.Value.Amount));
        app.MapPost("/map/set", async (string key, decimal amount) => await _map.SetAsync(key, new Price(key, amount)));
        app.MapPost("/map/own", async (string key, decimal amount) => await _map.SetOwnedAsync(key, new Price(key, amount)));
        app.MapPost("/map/remove", async (string key) => await _map.RemoveAsync(key));
        app.MapPost("/map/fill", FillAsync);

        app.MapGet("/shards/held", () => _shards.Held);
        app.MapGet("/shards/holders", () => Enumerable.Range(0, ShardCount).Select(shard => _shards.HolderOf(shard)?.Name));
        app.MapGet("/shards/of", (string key) => _shards.ShardOf(key));
    }

    /// <summary>Takes part in everything until the token is cancelled.</summary>
    public async Task RunAsync(Messenger messenger, string folder, CancellationToken stopping)
    {
        _messenger = messenger;
        _map = messenger.Map<Price>("prices", new ReplicatedMapOptions { File = Path.Combine(folder, "prices.map") });
        _shards = messenger.Shards("orders", ShardCount);
        await using Subscription<Price> subscription = _subscription = messenger.Subscribe<Price>();
        using IDisposable answering = messenger.Answer<Price, Price>((request, asker, _) => request.Product == "failure"
            ? throw new InvalidOperationException("The request asked for a failure.")
            : ValueTask.FromResult(new Price($"{request.Product} from {messenger.Cluster.LocalMember.Name} for {asker.Name}", request.Amount * 2)));
        await Task.WhenAll(ReceiveAsync(stopping), _shards.WatchAsync(stopping).CountAsync(CancellationToken.None).AsTask());
    }

    private async Task ReceiveAsync(CancellationToken stopping)
    {
        try
        {
            await foreach (Received<Price> received in _subscription.ReadAsync(stopping))
            {
                if (received.Missed > 0)
                {
                    _missed.Enqueue(received.Publisher.Name);
                }
                else
                {
                    _received.Enqueue($"{received.Topic} {received.Publisher.Name} {received.Message.Amount} {received.Message.Product.Length}");
                }
            }
        }
        catch (OperationCanceledException)
        {
            return; // the host stops
        }
    }

    private async Task PublishAsync(string topic, int count, int length)
    {
        for (int number = 0; number < count; number++)
        {
            await _messenger.PublishAsync(topic, new Price(new string('ü', length), number));
        }
    }

    private async Task FillAsync(int count)
    {
        for (int number = 0; number < count; number++)
        {
            await _map.SetAsync($"entry {number}", new Price($"entry {number}", number));
        }
    }

    private Member Member(string name) => _messenger.Cluster.Members.Single(member => member.Name == name);

    private static async Task<string[]> FailureOrAsync(Func<Task<Price>> ask)
    {
        try
        {
            Price answer = await ask();
            return [answer.Product, FormattableString.Invariant($"{answer.Amount}")];
        }
        catch (RequestFailedException exception)
        {
            return [exception.Failure.ToString()];
        }
    }
}
