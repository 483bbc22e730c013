using System.Threading.Channels;
using NATS.Client.Core;

namespace Gossip.MessagingBench;

/// <summary>
/// A subject of core NATS, without JetStream: one connection, raw bytes, and publishing without waiting for the server. As the documentation of
/// NATS.Net recommends for bursts ("Slow Consumers"), the subscription has more room than by default: as much as one of Gossip.
/// </summary>
internal sealed class NatsBus(NatsConnection connection, string address) : IBus
{
    private const string Subject = "bench";

    private Task _reading = Task.CompletedTask;

    public string Address => address;

    public static async Task<IBus> ConnectAsync(string address)
    {
        var connection = new NatsConnection(new NatsOpts
        {
            Url = $"nats://{address}",
            ConnectTimeout = TimeSpan.FromSeconds(30),
            SubPendingChannelCapacity = 100_000,
            SubPendingChannelFullMode = BoundedChannelFullMode.Wait,
        });
        await connection.ConnectAsync();
        return new NatsBus(connection, address);
    }

    public ValueTask PublishAsync(byte[] message) => connection.PublishAsync(Subject, message, serializer: NatsRawSerializer<byte[]>.Default);

    public async Task SubscribeAsync(Action<byte[]> receive)
    {
        _reading = ReadAsync(await connection.SubscribeCoreAsync(Subject, serializer: NatsRawSerializer<byte[]>.Default), receive);

        // The answer shows that the server has the subscription.
        await connection.PingAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await connection.DisposeAsync();
        await _reading;
    }

    private static async Task ReadAsync(INatsSub<byte[]> subscription, Action<byte[]> receive)
    {
        await foreach (NatsMsg<byte[]> message in subscription.Msgs.ReadAllAsync())
        {
            receive(message.Data!);
        }
    }
}
