using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>The key folder of a running instance, with each kind of fault.</summary>
[Category("Medium")]
[Parallelizable(ParallelScope.All)]
internal sealed class KeyFolderFaultTests : FaultyFolderTest
{
    private Action? _repair;

    public enum Fault
    {
        Throws,
        Hangs,
        RefusesWrites,
        ComesBackEmpty,
        OneCallHangs,
    }

    [TearDown]
    public void Repair()
    {
        _repair?.Invoke();
        _repair = null;
    }

    [Test]
    public async Task Logins_stay_right_and_the_fault_is_named_until_it_ends([Values] Fault fault)
    {
        IHost other = await StartAsync("other");
        IHost host = await StartFaultyAsync();
        string leaked = host.Protect("Mallory");
        await BreakAsync(host, fault);

        other.Manager().RevokeAllKeys(DateTimeOffset.UtcNow);
        Guid key = other.MakeKey();
        string fresh = other.Protect("Ada");

        await Eventually.Async(() => CallAsync(() => host.Keys().Contains(key)));
        Assert.That(await CallAsync(() => host.Read(leaked)), Is.Null);
        Assert.That(await CallAsync(() => host.Read(fresh)), Is.EqualTo("Ada"));
        Assert.That(other.Read(await CallAsync(() => host.Protect("Bob"))), Is.EqualTo("Bob"));
        if (fault == Fault.ComesBackEmpty)
        {
            Assert.That(Complaints, Has.One.Contains("has lost"));
            Assert.That((await HealthOfAsync(host)).Status, Is.EqualTo(HealthStatus.Healthy));
        }
        else
        {
            Time.Advance(TimeSpan.FromSeconds(29));
            await AssertReportedAsync(host);
        }

        Repair();
        await AssertRecoversAsync(host);
        await Eventually.Async(() => NamesIn(Faulty).SetEquals(NamesIn("other")));
        Assert.That(FileOf(Faulty, await CallAsync(host.MakeKey)), Does.Exist);
    }

    [Test]
    public async Task A_new_instance_gets_the_keys_and_a_stop_ends([Values] Fault fault)
    {
        IHost host = await StartFaultyAsync();
        string cookie = host.Protect("Ada");
        await BreakAsync(host, fault);

        IHost next = await StartAsync("next").WaitAsync(Patience.Limit);
        Assert.That(next.Read(cookie), Is.EqualTo("Ada"));
        Guid unsaved = next.MakeKey();
        await Eventually.Async(() => CallAsync(() => host.Keys().Contains(unsaved)));

        var stopping = Task.Run(() => EndAsync(host));
        await Eventually.Async(() =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(50)); // about 30 s in all
            return stopping.IsCompleted;
        });
        await stopping;
    }

    [Test]
    public async Task A_key_that_cannot_be_stored_fails_and_the_folder_is_named(
        [Values(Fault.Throws, Fault.Hangs, Fault.RefusesWrites)] Fault fault)
    {
        IHost host = await StartFaultyAsync();
        Guid[] before = host.Keys();
        await BreakAsync(host, fault);
        Time.Advance(TimeSpan.FromSeconds(4));

        await Assert.ThatAsync(() => CallAsync(host.MakeKey), Throws.InstanceOf<IOException>());

        await AssertReportedAsync(host);
        Repair();
        await AssertRecoversAsync(host);
        Assert.That(host.Keys(), Is.EqualTo(before));
    }

    [Test]
    public async Task Logins_work_while_the_successor_of_a_key_cannot_be_stored([Values] Fault fault)
    {
        IHost host = await StartFaultyAsync();
        string cookie = host.Protect("Ada");
        host.Manager().CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        Guid first = host.Manager().GetAllKeys().MaxBy(key => key.ExpirationDate)!.KeyId;
        host.Manager().RevokeKey(first);
        await BreakAsync(host, fault);
        Time.Advance(TimeSpan.FromSeconds(4));

        Assert.That(await CallAsync(() => host.Read(host.Protect("Bob"))), Is.EqualTo("Bob"));
        Assert.That(await CallAsync(() => host.Read(cookie)), Is.Null);
    }

    private async Task BreakAsync(IHost host, Fault fault)
    {
        switch (fault)
        {
            case Fault.Throws:
                SymbolicLinks.Require();
                await ReplaceFolderAsync(host, () => File.CreateSymbolicLink(Folder, Folder));
                _repair = () => File.Delete(Folder);
                break;
            case Fault.Hangs:
                HangingFile file = CreateHangingFile();
                _repair = file.Dispose;
                await ReadHangingAsync(host, file);
                break;
            case Fault.OneCallHangs:
                await BreakAsync(host, Fault.Hangs);
                await File.WriteAllTextAsync(Path.Combine(Folder, "next"), "<note />");
                File.Move(Path.Combine(Folder, "next"), Path.Combine(Folder, HangingName), overwrite: true);
                break;
            case Fault.RefusesWrites:
                FillDisk();
                _repair = () => BeforeWrite = null;
                break;
            default:
                await ReplaceFolderAsync(host, () => Directory.CreateDirectory(Folder));
                break;
        }
    }

    private Task ReplaceFolderAsync(IHost host, Action create) => host.AfterFolderCallsAsync(() =>
    {
        Directory.Move(Folder, FolderOf("removed"));
        create();
    });

    private HashSet<string?> NamesIn(string instance) => [.. KeyFilesOf(instance).Select(Path.GetFileName)];
}
