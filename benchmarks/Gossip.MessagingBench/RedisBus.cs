using StackExchange.Redis;

namespace Gossip.MessagingBench;

/// <summary>
/// A channel of Redis or Garnet. Used as the documentation of StackExchange.Redis recommends: one multiplexer, publishing without waiting for each reply
/// ("Pipelines and Multiplexers"), and a queue for messages that are handled in order ("Pub/Sub Message Order").
/// </summary>
internal sealed class RedisBus(ConnectionMultiplexer connection, string address) : IBus
{
    private static readonly RedisChannel Channel = RedisChannel.Literal("bench");

    private readonly ISubscriber _subscriber = connection.GetSubscriber();

    public string Address => address;

    public static async Task<IBus> ConnectAsync(string address) =>
        new RedisBus(await ConnectionMultiplexer.ConnectAsync($"{address},connectTimeout=30000,asyncTimeout=30000"), address);

    public async ValueTask PublishAsync(byte[] message) => await _subscriber.PublishAsync(Channel, message, CommandFlags.FireAndForget);

    public async Task SubscribeAsync(Action<byte[]> receive)
    {
        ChannelMessageQueue queue = await _subscriber.SubscribeAsync(Channel);
        queue.OnMessage(message => receive(message.Message!));
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
