using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting.Tests.Handlers;

/// <summary>Handlers that the application registers itself, in a container that validates as in Development.</summary>
public sealed class HandlerFactoryTests
{
    private readonly HostFixture _hosts = new();

    [TearDown]
    public async Task TearDown() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_handler_from_a_factory_gets_events_and_messages()
    {
        var handler = new Handler("audit");
        using IHost host = Build(gossip =>
        {
            gossip.Services.AddSingleton(_ => handler);
            gossip.AddEventHandler<Handler>().AddMessageHandler<Handler>();
        });
        await host.StartAsync().WaitAsync(HostFixture.Enough);
        Cluster peer = await _hosts.StartPeerAsync("peer");

        await peer.SendAsync(host.Cluster().LocalMember, new byte[1], Delivery.Reliable);

        Assert.That(await handler.Event.Task.WaitAsync(HostFixture.Enough), Is.EqualTo("audit"));
        Assert.That(await handler.Message.Task.WaitAsync(HostFixture.Enough), Is.EqualTo("audit"));
    }

    [Test]
    public async Task A_registered_handler_can_be_named_by_its_interface()
    {
        var handler = new Handler("audit");
        using IHost host = Build(gossip => gossip.Services.AddSingleton<IGossipEventHandler>(handler)
            .AddGossipEventHandler<IGossipEventHandler>());

        await host.StartAsync().WaitAsync(HostFixture.Enough);

        Assert.That(await handler.Event.Task.WaitAsync(HostFixture.Enough), Is.EqualTo("audit"));
    }

    [Test]
    public void A_handler_that_nothing_can_create_still_fails_the_build() => Assert.That(
        () => Build(gossip => gossip.AddEventHandler<Handler>()),
        Throws.TypeOf<AggregateException>().With.Message.Contains(nameof(Handler)));

    private IHost Build(Action<GossipBuilder> configure)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));
        configure(builder.Services.AddGossip(_hosts.Quick("hosted")));
        return builder.Build();
    }

    private sealed class Handler(string name) : IGossipEventHandler, IGossipMessageHandler
    {
        public TaskCompletionSource<string> Event { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource<string> Message { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ValueTask HandleAsync(NodeEvent change, CancellationToken cancellationToken)
        {
            Event.TrySetResult(name);
            return ValueTask.CompletedTask;
        }

        public ValueTask HandleAsync(UserMessage message, CancellationToken cancellationToken)
        {
            Message.TrySetResult(name);
            return ValueTask.CompletedTask;
        }
    }
}
