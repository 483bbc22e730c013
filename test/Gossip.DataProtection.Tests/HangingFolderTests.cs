using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>Which calls wait for a key folder that hangs, and what becomes of those that end late.</summary>
[Parallelizable(ParallelScope.All)]
internal sealed class HangingFolderTests : FaultyFolderTest
{
    [Test]
    public async Task A_revocation_that_a_slow_read_finds_takes_effect_and_spreads()
    {
        IHost other = await StartAsync("other");
        IHost host = await StartFaultyAsync();
        string cookie = host.Protect("Mallory");
        using HangingFile file = CreateHangingFile();
        await ReadHangingAsync(host, file);

        file.Answer($"<revocation version='1'><key id='{other.Keys().Single()}' /></revocation>");

        await Eventually.Async(() => other.Read(cookie) is null);
        Assert.That(host.Read(cookie), Is.Null);
    }

    [Test]
    public async Task Keys_of_others_arrive_without_any_wait_for_the_folder()
    {
        IHost other = await StartAsync("other");
        IHost host = await StartFaultyAsync();
        using HangingFile file = CreateHangingFile();

        for (int round = 0; round < 3; round++)
        {
            CancellationToken isOutdated = host.Manager().GetCacheExpirationToken();
            other.MakeKey();
            await Eventually.Async(() => isOutdated.IsCancellationRequested);
        }

        Assert.That(((KeyRepository)host.Store()).Known.Count, Is.EqualTo(4));
    }

    [Test]
    public async Task A_write_that_hangs_fails_after_five_seconds_and_spreads_if_it_ends()
    {
        IHost other = await StartAsync("other");
        IHost host = await StartFaultyAsync();
        using var disk = new ManualResetEventSlim();
        int writes = 0;
        BeforeWrite = () =>
        {
            Interlocked.Increment(ref writes);
            disk.Wait(Patience.Limit);
        };
        Task making = CallAsync(host.MakeKey);
        await Eventually.Async(() => Volatile.Read(ref writes) == 1);

        Time.Advance(TimeSpan.FromSeconds(5));

        await Assert.ThatAsync(() => making, Throws.TypeOf<IOException>().With.Message.Contains(Folder));
        await Assert.ThatAsync(() => CallAsync(host.MakeKey), Throws.TypeOf<IOException>());
        await AssertReportedAsync(host);
        disk.Set();
        await AssertRecoversAsync(host);
        await Eventually.Async(() => other.Keys().Length == 2);
        Assert.That(writes, Is.EqualTo(2), "Only the first key and a trial file are written.");
    }

    [Test]
    public async Task An_abandoned_call_never_runs_and_later_calls_take_no_second_thread()
    {
        var worker = new FolderWorker(Time);
        using var disk = new ManualResetEventSlim();
        using var abandoned = new CancellationTokenSource();
        Task first = worker.Queue(() => disk.Wait(Patience.Limit) ? null : new TimeoutException(), () => { }, CancellationToken.None);
        Task second = worker.Queue(() => null, () => { }, abandoned.Token);
        Task third = worker.Queue(() => null, () => { }, CancellationToken.None);

        await abandoned.CancelAsync();

        Assert.That(third.Status, Is.EqualTo(TaskStatus.WaitingForActivation));
        disk.Set();
        await Task.WhenAll(first, third).WaitAsync(Patience.Limit);
        Assert.That(second.IsCanceled);
    }

    [Test]
    public async Task A_deletion_takes_effect_everywhere_and_says_that_it_is_not_stored()
    {
        IHost other = await StartAsync("other");
        Guid expired = other.MakeExpiredKey();
        IHost host = await StartFaultyAsync();
        using HangingFile file = CreateHangingFile();
        await ReadHangingAsync(host, file);
        Time.Advance(TimeSpan.FromSeconds(4));

        Assert.That(await CallAsync(() => host.Manager().DeleteKeys(key => key.KeyId == expired)), Is.False);

        await Eventually.Async(() => !other.Keys().Contains(expired));
        file.Answer("<note />");
        await Eventually.Async(() => !File.Exists(FileOf(Faulty, expired)));
    }

    [Test]
    public async Task A_start_waits_for_its_folder_and_names_it_once()
    {
        Directory.CreateDirectory(Folder);
        using HangingFile file = CreateHangingFile();
        Task<IHost> starting = Task.Run(StartFaultyAsync);
        await file.WaitForReaderAsync();

        Time.Advance(TimeSpan.FromMinutes(5));

        Assert.That(Complaints.Single(), Does.Contain("has not answered"));
        file.Answer("<revocation");
        await Assert.ThatAsync(() => starting, Throws.InvalidOperationException.With.Message.Contains("is damaged"));
    }

    [Test]
    public async Task A_callback_of_the_application_can_make_a_key_when_a_file_is_found()
    {
        IHost host = await StartFaultyAsync();
        var made = new TaskCompletionSource<Guid>(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration callback =
            host.Manager().GetCacheExpirationToken().Register(() => made.SetResult(host.MakeKey()));
        await File.WriteAllTextAsync(Path.Combine(Folder, "copied.xml"), $"<revocation><key id='{Guid.NewGuid()}' /></revocation>");

        await CallAsync(host.Keys);

        Assert.That(FileOf(Faulty, await made.Task.WaitAsync(Patience.Limit)), Does.Exist);
    }
}
