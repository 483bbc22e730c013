using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Gossip.SignalR.Tests.Shop;

/// <summary>docs/samples/Shop, as its reader runs it: a front and three instances, each in a process of its own.</summary>
internal sealed partial class ShopProcess : IAsyncDisposable
{
    private readonly Process _front;
    private readonly ConcurrentDictionary<string, int> _instances = new();
    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ShopProcess(Process front) => _front = front;

    public string Address { get; private init; } = "";

    public static async Task<ShopProcess> StartAsync()
    {
        string address = $"http://{FreePort.Next()}";
        var shop = new ShopProcess(new Process
        {
            StartInfo = Command(TemporaryFolder.Create("shop"), "--urls", address),
        })
        {
            Address = address,
        };
        shop._front.OutputDataReceived += (_, line) => shop.Read(line.Data ?? "");
        shop._front.Start();
        shop._front.BeginOutputReadLine();
        await shop._open.Task.WaitAsync(Patience.Limit);
        return shop;
    }

    /// <summary>Ends an instance, as kill -9 does.</summary>
    public void Kill(string instance)
    {
        using Process process = Process.GetProcessById(_instances[instance]);
        process.Kill();
    }

    /// <summary>Asks an instance to stop, as kill does.</summary>
    public Task StopAsync(string instance) => ChildProcess.RunAsync(new ProcessStartInfo("sh", ["-c", $"kill {_instances[instance]}"]), Patience.Limit);

    public async ValueTask DisposeAsync()
    {
        _front.Kill(entireProcessTree: true);
        await _front.WaitForExitAsync();
        _front.Dispose();
    }

    private void Read(string line)
    {
        TestContext.Progress.WriteLine(line);
        if (InstanceRuns().Match(line) is { Success: true } runs)
        {
            _instances[runs.Groups[1].Value] = int.Parse(runs.Groups[2].Value, System.Globalization.CultureInfo.InvariantCulture);
        }
        else if (line.StartsWith("Open ", StringComparison.Ordinal))
        {
            _open.TrySetResult();
        }
    }

    /// <summary>Returns what the shop's launch profile starts. Only processes with the same folder find each other.</summary>
    public static ProcessStartInfo Command(string folder, params string[] arguments) => new(Program(), arguments)
    {
        RedirectStandardOutput = true,
        RedirectStandardInput = true,
        Environment = { ["ASPNETCORE_ENVIRONMENT"] = "Development", ["Gossip__KeyFolder"] = folder },
    };

    /// <summary>Returns the program that was built together with these tests.</summary>
    private static string Program()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        string output = Path.Combine("bin", folder.Parent!.Name, folder.Name);
        while (!File.Exists(Path.Combine(folder.FullName, "Gossip.sln")))
        {
            folder = folder.Parent!;
        }

        return Path.Combine(folder.FullName, "docs", "samples", "Shop", output, OperatingSystem.IsWindows() ? "Shop.exe" : "Shop");
    }

    [GeneratedRegex(@"^(shop-\d) runs as process (\d+)")]
    private static partial Regex InstanceRuns();
}
