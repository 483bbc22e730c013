using System.Net;
using Gossip.ServiceDiscovery.Catalog;
using Microsoft.Extensions.Primitives;

namespace Gossip.ServiceDiscovery.Tests;

/// <summary>The catalog follows the cluster, and notifies the subscriptions that a change affects.</summary>
public sealed class ServiceCatalogTests
{
    private static readonly IPAddress Address = IPAddress.Parse("10.0.0.1");
    private static readonly IPAddress Other = IPAddress.Parse("10.0.0.2");

    private readonly ServiceCatalog _catalog = new();

    [Test]
    public void Endpoints_follow_members_that_join_move_change_and_leave()
    {
        using ServiceSubscription orders = _catalog.Subscribe("orders");
        _catalog.Set("a", Address, [new("orders", 1), new("orders", 2, name: "admin")]);
        _catalog.Set("b", Other, [new("orders", 3)]);
        Assert.That(EndPointsOf(orders), Is.EquivalentTo((string[])["10.0.0.1:1", "10.0.0.1:2", "10.0.0.2:3"]));

        _catalog.Set("a", Other, [new("orders", 4)]);
        Assert.That(EndPointsOf(orders), Is.EquivalentTo((string[])["10.0.0.2:4", "10.0.0.2:3"]));

        _catalog.Remove("b");
        _catalog.Remove("nobody");
        Assert.That(EndPointsOf(orders), Is.EqualTo((string[])["10.0.0.2:4"]));

        _catalog.Set("a", Other, []);
        Assert.That(EndPointsOf(orders), Is.Empty);
    }

    [Test]
    public void Publishing_notifies_the_affected_subscriptions_once()
    {
        using ServiceSubscription orders = _catalog.Subscribe("orders");
        using ServiceSubscription billing = _catalog.Subscribe("billing");
        orders.Look(out IChangeToken ordersChanged);
        billing.Look(out IChangeToken billingChanged);

        _catalog.Set("a", Address, [new("orders", 1)]);
        Assert.That(ordersChanged.HasChanged, Is.False, "collected");
        _catalog.Publish();
        Assert.That((ordersChanged.HasChanged, billingChanged.HasChanged), Is.EqualTo((true, false)));

        orders.Look(out IChangeToken next);
        _catalog.Publish();
        Assert.That(next.HasChanged, Is.False);
        _catalog.Remove("a");
        _catalog.Publish();
        Assert.That(next.HasChanged);
    }

    [Test]
    public void A_disposed_subscription_is_not_notified()
    {
        ServiceSubscription orders = _catalog.Subscribe("orders");
        orders.Dispose();
        orders.Look(out IChangeToken changed);

        _catalog.Set("a", Address, [new("orders", 1)]);
        _catalog.Publish();

        Assert.That(changed.HasChanged, Is.False);
    }

    [Test]
    public void A_subscription_that_ends_makes_its_reader_resolve_again()
    {
        ServiceSubscription orders = _catalog.Subscribe("orders");
        orders.Look(out IChangeToken changed);

        orders.Dispose();

        Assert.That(changed.HasChanged, Is.True);
    }

    [Test]
    public void A_change_callback_can_read_the_new_endpoints()
    {
        using ServiceSubscription orders = _catalog.Subscribe("orders");
        orders.Look(out IChangeToken changed);
        int seen = 0;
        using IDisposable registration = changed.RegisterChangeCallback(_ => seen = orders.Look(out IChangeToken _).Length, null);

        _catalog.Set("a", Address, [new("orders", 1)]);
        _catalog.Publish();

        Assert.That(seen, Is.EqualTo(1));
    }

    /// <summary>The framework's resolver asks inside the lock that its callback takes, so waiting would be a deadlock.</summary>
    [Test]
    public async Task Asking_for_a_change_does_not_wait_for_a_callback_that_has_just_begun()
    {
        ServiceSubscription orders = _catalog.Subscribe("orders");
        orders.Look(out IChangeToken changed);
        using ManualResetEventSlim hasBegun = new(), mayReturn = new();
        Task notifying = Task.CompletedTask;
        var earlier = new AskedToken(() =>
        {
            notifying = Task.Run(orders.Notify);
            hasBegun.Wait();
        });
        var all = new CompositeChangeToken([earlier, changed]);
        all.RegisterChangeCallback(
            _ =>
            {
                hasBegun.Set();
                mayReturn.Wait();
            },
            null);

        try
        {
            await Task.Run(() => all.HasChanged).WaitAsync(Patience.Limit);
        }
        finally
        {
            mayReturn.Set();
            await notifying;
        }

        Assert.That((all.HasChanged, changed.HasChanged), Is.EqualTo((true, true)));
    }

    /// <summary>A composite token can end its registrations inside the lock that its callback takes.</summary>
    [Test]
    public async Task Ending_a_registration_does_not_wait_for_its_callback()
    {
        ServiceSubscription orders = _catalog.Subscribe("orders");
        orders.Look(out IChangeToken changed);
        IDisposable? registration = null;
        bool hasEnded = false;
        registration = changed.RegisterChangeCallback(
            _ =>
            {
                var ending = new Thread(registration!.Dispose);
                ending.Start();
                hasEnded = ending.Join(Patience.Limit);
            },
            null);

        await Task.Run(orders.Notify);

        Assert.That(hasEnded);
    }

    [Test]
    public void A_callback_whose_registration_has_ended_is_not_called()
    {
        ServiceSubscription orders = _catalog.Subscribe("orders");
        orders.Look(out IChangeToken changed);
        bool isCalled = false;
        changed.RegisterChangeCallback(_ => isCalled = true, null).Dispose();

        orders.Notify();

        Assert.That(isCalled, Is.False);
    }

    [Test]
    public void A_callback_that_is_registered_during_a_change_is_called()
    {
        ServiceSubscription orders = _catalog.Subscribe("orders");
        orders.Look(out IChangeToken changed);
        bool isCalled = false;
        changed.RegisterChangeCallback(_ => changed.RegisterChangeCallback(_ => isCalled = true, null), null);

        orders.Notify();

        Assert.That(isCalled);
    }

    private static IEnumerable<string> EndPointsOf(ServiceSubscription service) => service.Look(out _).Select(location => $"{location.EndPoint}");

    /// <summary>A token that never changes, and runs an action whenever it is asked.</summary>
    private sealed class AskedToken(Action asked) : IChangeToken
    {
        public bool ActiveChangeCallbacks => false;

        public bool HasChanged
        {
            get
            {
                asked();
                return false;
            }
        }

        public IDisposable RegisterChangeCallback(Action<object?> callback, object? state) => throw new NotSupportedException();
    }
}
