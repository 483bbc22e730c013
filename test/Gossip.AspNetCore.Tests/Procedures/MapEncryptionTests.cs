using Gossip.Messaging;
using Gossip.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Procedures;

/// <summary>The steps of docs/cluster/replicated-maps.md, "Encrypting the file", and those of the errors about such a file.</summary>
[Category("Medium")]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
[TestFixture(false, false)]
[TestFixture(false, true)]
[TestFixture(true, false)]
[TestFixture(true, true)]
public sealed class MapEncryptionTests(bool savesOnlyAtStop, bool confirmsWrites) : IAsyncDisposable
{
    private const string Secret = "annabelle";

    private readonly Applications _apps = new();
    private readonly string _registry = TemporaryFolder.Create("registry");
    private readonly string _folder = TemporaryFolder.Create("map");
    private readonly string _otherFolder = TemporaryFolder.Create("map");

    private string Unread => Path.Combine(_folder, "flags.unread");

    public ValueTask DisposeAsync() => _apps.DisposeAsync();

    [Test]
    public async Task The_steps_keep_the_entries_and_leave_no_plain_copy([Values] bool isSingle)
    {
        await WriteFileAsync(isEncrypted: false);
        WebApplication first = await StartAsync(_folder, isEncrypted: false);
        WebApplication second = await StartAsync(_otherFolder, isEncrypted: isSingle);

        await StopAsync(first);
        first = await StartAsync(_folder, isEncrypted: true);
        if (!isSingle)
        {
            await StopAsync(second);
            second = await StartAsync(_otherFolder, isEncrypted: true);
        }

        Array.ForEach(Find("*.unread"), File.Delete);
        await StopAsync(second);
        await StopAsync(first);

        Assert.That(Find("*").Select(File.ReadAllText), Is.Not.Empty.And.None.Contains(Secret));
        Assert.That(await ReadAsync(await StartAsync(_folder, isEncrypted: true), "old"), Is.EqualTo(Secret));
    }

    [Test]
    public async Task An_intact_file_is_set_aside_unread_and_new_writes_are_saved([Values] bool wasEncrypted)
    {
        await WriteFileAsync(wasEncrypted);
        byte[] content = await File.ReadAllBytesAsync(Path.Combine(_folder, "flags"));

        WebApplication app = await StartAsync(_folder, !wasEncrypted);
        Assert.That(await ReadAsync(app, "old"), Is.Null);
        await MapOf(app).SetAsync("new", Secret);
        await StopAsync(app);

        string error = _apps.Log.Entries.Single(entry => entry.Id == 203).Text;
        Assert.That(error, Does.Contain(wasEncrypted ? "it is encrypted" : "it is not encrypted").And.Not.Match("damaged|corrupt"));
        Assert.That(error, Does.Contain(savesOnlyAtStop && confirmsWrites ? "before any request is served" : "start one more member"));
        Assert.That(await File.ReadAllBytesAsync(Unread), Is.EqualTo(content));
        Assert.That(await ReadAsync(await StartAsync(_folder, !wasEncrypted), "new"), Is.EqualTo(Secret));
    }

    [Test]
    public async Task The_entries_of_an_unread_file_come_back_as_the_error_says([Values] bool wasEncrypted)
    {
        await WriteFileAsync(wasEncrypted);
        WebApplication app = await StartAsync(_folder, !wasEncrypted);

        if (savesOnlyAtStop && confirmsWrites)
        {
            await StopAsync(app);
            File.Move(Unread, Path.Combine(_folder, "flags"), overwrite: true);
            Assert.That(_apps.Log.Lines, Has.One.Contains("and without Gossip:Registry"));
            await StopAsync(await StartAsync(_folder, wasEncrypted, "Gossip:Alone=true"));
            app = await StartAsync(_folder, wasEncrypted);
        }
        else
        {
            await MapOf(app).SetAsync("new", Secret);
            File.Move(Unread, Path.Combine(_otherFolder, "flags"));
            await StartAsync(_otherFolder, wasEncrypted);
            await Eventually.Async(() => MapOf(app).ContainsKey("old"));
            Assert.That(await ReadAsync(app, "new"), Is.EqualTo(Secret));
        }

        Assert.That(await ReadAsync(app, "old"), Is.EqualTo(Secret));
    }

    private static ReplicatedMap<string> MapOf(WebApplication app) => app.Get<Messenger>().Map<string>("flags");

    private static async Task<string?> ReadAsync(WebApplication app, string key) => (await MapOf(app).ReadAsync(key)).Value;

    private static Task StopAsync(WebApplication app) => app.StopAsync().WaitAsync(Patience.Limit);

    private string[] Find(string pattern) => [.. Directory.GetFiles(_folder, pattern), .. Directory.GetFiles(_otherFolder, pattern)];

    private async Task WriteFileAsync(bool isEncrypted)
    {
        WebApplication app = await StartAsync(_folder, isEncrypted);
        await MapOf(app).SetAsync("old", Secret);
        await StopAsync(app);
    }

    private Task<WebApplication> StartAsync(string folder, bool isEncrypted, params string[] settings)
    {
        var options = new ReplicatedMapOptions
        {
            File = Path.Combine(folder, "flags"),
            FileKeyring = isEncrypted ? Keyring.FromBase64(_apps.Key) : null,
            SaveOnlyAtStop = savesOnlyAtStop,
            ConfirmWrites = confirmsWrites,
            CatchUpTimeout = Patience.Limit,
            SaveTime = Patience.Limit,
        };
        return _apps.StartAsync(
            builder => builder.AddGossip().AddMap<string>("flags", options),
            [.. _apps.Production(), $"Gossip:Registry={_registry}", .. settings]);
    }
}
