using Gossip.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Dashboard.Tests;

/// <summary>The code that opens the page, behind a proxy that sends each request to another instance.</summary>
internal sealed class AccessCodeTests
{
    private static readonly byte[] Key = Keyring.GenerateKey();

    [TestCase("the same key", 200)]
    [TestCase("the next key", 200)]
    [TestCase("another key", 403)]
    [TestCase("no key", 403)]
    public async Task The_code_of_one_instance_opens_those_that_have_its_key(string other, int status)
    {
        Keyring? keyring = other switch
        {
            "the same key" => new Keyring(Key),
            "the next key" => new Keyring(Keyring.GenerateKey(), Key),
            "another key" => new Keyring(Keyring.GenerateKey()),
            _ => null,
        };
        await using Site first = await Site.StartAsync(new MadeUpNode(3) { Keyring = new Keyring(Key) }, "Production");
        await using Site second = await Site.StartAsync(new MadeUpNode(3) { Keyring = keyring }, "Production");

        Assert.That((await second.GetAsync(query: await first.FindCodeAsync())).Status, Is.EqualTo(status));
    }

    [Test]
    public async Task Instances_without_a_key_take_only_their_own_code()
    {
        await using Site first = await Site.StartAsync(new MadeUpNode(3), "Production");
        await using Site second = await Site.StartAsync(new MadeUpNode(3), "Production");
        string code = await first.FindCodeAsync();

        Assert.That(((await first.GetAsync(query: code)).Status, (await second.GetAsync(query: code)).Status), Is.EqualTo((200, 403)));
    }

    [Test]
    public async Task A_code_ends_with_its_key()
    {
        var keyring = new Keyring(Key);
        await using Site site = await Site.StartAsync(new MadeUpNode(3) { Keyring = keyring }, "Production");
        string code = await site.FindCodeAsync();
        byte[] next = Keyring.GenerateKey();
        keyring.Add(next);
        keyring.Use(next);
        Assert.That((await site.GetAsync(query: code)).Status, Is.EqualTo(200));

        keyring.Remove(Key);

        Assert.That((await site.GetAsync(query: code)).Status, Is.EqualTo(403));
    }

    [Test]
    public async Task A_code_lasts_a_day_and_then_the_log_has_a_new_one()
    {
        var time = new FakeTimeProvider();
        await using Site site = await Site.StartAsync(
            new MadeUpNode(3) { Keyring = new Keyring(Key) }, "Production", services: services => services.AddSingleton<TimeProvider>(time));
        string code = await site.FindCodeAsync();

        time.Advance(TimeSpan.FromDays(1));
        Assert.That((await site.GetAsync(query: code)).Status, Is.EqualTo(200));

        time.Advance(TimeSpan.FromDays(1));
        Assert.That((await site.GetAsync(query: code)).Status, Is.EqualTo(403));
        Assert.That((await site.GetAsync(query: await site.FindCodeAsync())).Status, Is.EqualTo(200));
    }

    [TestCase(1, 200)]
    [TestCase(2, 403)]
    public async Task The_code_of_a_later_day_counts_only_from_the_day_before(int daysAhead, int status)
    {
        var today = new FakeTimeProvider();
        await using Site site = await StartAsync(today);
        await using Site ahead = await StartAsync(new FakeTimeProvider(today.GetUtcNow().AddDays(daysAhead)));

        Assert.That((await site.GetAsync(query: await ahead.FindCodeAsync())).Status, Is.EqualTo(status));

        static Task<Site> StartAsync(TimeProvider time) => Site.StartAsync(
            new MadeUpNode(3) { Keyring = new Keyring(Key) }, "Production", services: services => services.AddSingleton(time));
    }

    [Test]
    public async Task The_page_of_a_host_has_the_name_and_the_code_of_its_cluster()
    {
        await using var hosts = new HostFixture();
        await using Site madeUp = await Site.StartAsync(new MadeUpNode(3) { Keyring = new Keyring(Key) }, "Production");
        await using Site site = await Site.StartAsync(
            app => app.MapGossip(),
            "Production",
            services: services => services.AddGossip(hosts.Quick("a")).Configure(options => options.Keyring = new Keyring(Key)).ConfigureHosting(hosting => hosting.ClusterName = "orders"));

        string code = await madeUp.FindCodeAsync();
        Assert.That((await site.GetAsync(accept: "application/json", query: code)).Body, Does.Contain("\"cluster\":\"orders\""));
    }
}
