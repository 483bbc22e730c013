using System.Xml.Linq;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.DataProtection.Tests;

/// <summary>One instance has a key folder that the test breaks. Its clock for that folder stands still, so any wait would hang.</summary>
internal abstract class FaultyFolderTest : InstanceTest
{
    protected const string Faulty = "faulty";
    protected const string HangingName = "remote.xml";

    protected FakeTimeProvider Time { get; } = new();

    /// <summary>Runs before each write to the folder.</summary>
    protected Action? BeforeWrite { get; set; }

    protected string Folder => FolderOf(Faulty);

    protected IEnumerable<string> Complaints => Hosts.Log.Entries
        .Where(entry => entry.Level >= LogLevel.Warning && entry.Text.Contains(Folder, StringComparison.Ordinal))
        .Select(entry => entry.Text);

    /// <summary>Makes a call that fails the test if it hangs.</summary>
    protected static Task<T> CallAsync<T>(Func<T> call) => Task.Run(call).WaitAsync(Patience.Limit);

    protected static async Task<HealthReportEntry> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["gossip"];

    protected Task<IHost> StartFaultyAsync() => StartAsync(Faulty, protection =>
    {
        IServiceCollection services = protection.Services;
        services.AddHealthChecks().AddGossip();
        services.AddSingleton(new FolderWorker(Time));
        services.AddSingleton(provider => new KeyFolderMonitor(Time, provider.GetRequiredService<KeyLog>()));
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<KeyRepository>(provider, new InterceptedFolder(this)));
    });

    protected HangingFile CreateHangingFile(string name = HangingName) => new(Path.Combine(Folder, name));

    /// <summary>Reads the keys, which must return after one second.</summary>
    protected async Task ReadHangingAsync(IHost host, HangingFile file)
    {
        Task reading = CallAsync(host.Keys);
        await file.WaitForReaderAsync();
        Time.Advance(TimeSpan.FromSeconds(1));
        await reading;
    }

    protected void FillDisk() => BeforeWrite = () => throw new IOException("No space left on device");

    protected async Task AssertReportedAsync(IHost host)
    {
        await Eventually.Async(async () => (await HealthOfAsync(host)).Status != HealthStatus.Healthy);
        HealthReportEntry health = await HealthOfAsync(host);
        Assert.That(health.Status, Is.EqualTo(HealthStatus.Degraded));
        Assert.That(health.Description, Does.Contain(Folder));
        Assert.That(Complaints, Is.Not.Empty);
    }

    /// <summary>The instance must be healthy after its next check, without a request.</summary>
    protected async Task AssertRecoversAsync(IHost host)
    {
        await host.AfterFolderCallsAsync();
        Time.Advance(TimeSpan.FromSeconds(5));
        await Eventually.Async(async () => (await HealthOfAsync(host)).Status == HealthStatus.Healthy);
        await host.AfterFolderCallsAsync();
    }

    private sealed class InterceptedFolder(FaultyFolderTest test)
        : KeyFolder(System.IO.Directory.CreateDirectory(test.Folder), NullLoggerFactory.Instance)
    {
        public override void StoreElement(XElement element, string friendlyName)
        {
            test.BeforeWrite?.Invoke();
            base.StoreElement(element, friendlyName);
        }

        public override void WriteTrialFile()
        {
            test.BeforeWrite?.Invoke();
            base.WriteTrialFile();
        }
    }
}
