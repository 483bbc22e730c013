using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>A key folder that takes seconds for each file, and works.</summary>
[Parallelizable(ParallelScope.All)]
internal sealed class SlowFolderTests : FaultyFolderTest
{
    [Test]
    public async Task A_change_waits_behind_a_slow_reading([Values] bool revokes, [Values(1, 3)] int slowFiles)
    {
        IHost host = await StartFaultyAsync();
        string cookie = host.Protect("Mallory");
        await host.AfterFolderCallsAsync();
        HangingFile[] files = [.. Enumerable.Range(1, slowFiles).Select(number => CreateHangingFile($"remote-{number}.xml"))];
        await ReadHangingAsync(host, files[0]);
        BeforeWrite = () => Time.Advance(TimeSpan.FromSeconds(4));

        Task changing = await BeginWaitingAsync(revokes ? () => host.Manager().RevokeAllKeys(DateTimeOffset.UtcNow) : () => host.MakeKey());
        foreach (HangingFile file in files)
        {
            if (file != files[0])
            {
                await file.WaitForReaderAsync();
            }

            Time.Advance(TimeSpan.FromSeconds(3.5));
            file.Answer("<note />");
        }

        await changing;
        BeforeWrite = null;
        Assert.That(KeyFilesOf(Faulty), Has.Length.EqualTo(2));
        Assert.That(await CallAsync(() => host.Read(cookie)), Is.EqualTo(revokes ? null : "Mallory"));
        Assert.That((await HealthOfAsync(host)).Status, Is.EqualTo(HealthStatus.Healthy));
        Assert.That(Complaints, Is.Empty);
    }

    [Test]
    public async Task A_write_that_is_given_up_degrades_the_health_until_one_works()
    {
        IHost host = await StartFaultyAsync();
        using HangingFile file = CreateHangingFile();
        await ReadHangingAsync(host, file);
        Time.Advance(TimeSpan.FromSeconds(4));
        await Assert.ThatAsync(() => CallAsync(host.MakeKey), Throws.TypeOf<IOException>());

        BeforeWrite = () => Time.Advance(TimeSpan.FromSeconds(6));
        file.Answer("<note />");
        await host.AfterFolderCallsAsync();

        Assert.That((await HealthOfAsync(host)).Status, Is.EqualTo(HealthStatus.Degraded));
        Assert.That(Complaints, Has.One.StartsWith("A change of the data protection keys cannot be stored"));
        BeforeWrite = null;
        await Eventually.Async(async () =>
        {
            await host.AfterFolderCallsAsync(() => Time.Advance(TimeSpan.FromSeconds(1)));
            return (await HealthOfAsync(host)).Status == HealthStatus.Healthy;
        });
    }

    [Test]
    public async Task A_write_behind_endless_progress_is_given_up_after_a_minute()
    {
        IHost host = await StartFaultyAsync();
        await host.AfterFolderCallsAsync();
        HangingFile[] files = [.. Enumerable.Range(10, 20).Select(number => CreateHangingFile($"remote-{number}.xml"))];
        await ReadHangingAsync(host, files[0]);

        Task making = await BeginWaitingAsync(() => host.MakeKey());
        for (int next = 1; next < files.Length; next++)
        {
            Time.Advance(TimeSpan.FromSeconds(3.5));
            files[next - 1].Answer("<note />");
            await files[next].WaitForReaderAsync();
        }

        await Assert.ThatAsync(() => making, Throws.TypeOf<IOException>().With.Message.Contains("within 60 s"));
        await AssertReportedAsync(host);
        files[^1].Answer("<note />");
        await AssertRecoversAsync(host);
        Assert.That(host.Keys(), Has.Length.EqualTo(1));
    }

    /// <summary>Makes a call, and returns its task as soon as it blocks.</summary>
    private static async Task<Task> BeginWaitingAsync(Action call)
    {
        Thread? caller = null;
        Task calling = CallAsync(() =>
        {
            Volatile.Write(ref caller, Thread.CurrentThread);
            call();
            return true;
        });
        await Eventually.Async(() => Volatile.Read(ref caller)?.ThreadState.HasFlag(ThreadState.WaitSleepJoin) == true);
        return calling;
    }
}
