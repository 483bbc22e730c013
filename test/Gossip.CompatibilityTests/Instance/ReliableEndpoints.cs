using System.Collections.Concurrent;
using System.Text;

namespace Gossip.CompatibilityTests.Instance;

/// <summary>Offers the reliable messages of the core over HTTP. A message is its number, repeated.</summary>
internal sealed class ReliableEndpoints
{
    private readonly ConcurrentQueue<int> _received = new();
    private Cluster _cluster = null!;

    public ReliableEndpoints(IEndpointRouteBuilder app)
    {
        app.MapGet("/reliable", () => _received);
        app.MapPost("/reliable/{member}", async (string member, int first, int count, int length) =>
        {
            Member receiver = _cluster.Members.Single(listed => listed.Name == member);
            IEnumerable<byte[]> messages = Enumerable.Range(first, count).Select(number => MessageOf(number, length));
            await Task.WhenAll(messages.Select(message => _cluster.SendAsync(receiver, message, Delivery.Reliable)));
        });
    }

    /// <summary>Notes the numbers of the messages until the token is cancelled, and -1 for a damaged one.</summary>
    public async Task RunAsync(Cluster cluster, CancellationToken stopping)
    {
        _cluster = cluster;
        try
        {
            await foreach (UserMessage message in cluster.ReceiveAsync(stopping))
            {
                bool isWhole = int.TryParse(message.Payload.Span[..9], out int number)
                    && message.Payload.Span.SequenceEqual(MessageOf(number, message.Payload.Length));
                _received.Enqueue(isWhole ? number : -1);
            }
        }
        catch (OperationCanceledException)
        {
            return; // the host stops
        }
    }

    private static byte[] MessageOf(int number, int length) =>
        Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat($"{number:D9},", length / 10)));
}
