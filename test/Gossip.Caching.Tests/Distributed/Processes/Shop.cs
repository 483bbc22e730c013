using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Text.RegularExpressions;
using Gossip.Security;

namespace Gossip.Caching.Tests.Distributed.Processes;

/// <summary>Three processes of the <see cref="ShopApplication"/> behind a load balancer, with customers who come all the time, and one who is idle.</summary>
internal sealed class Shop : IAsyncDisposable
{
    private const int Size = 3;

    private readonly string _key = Convert.ToBase64String(Keyring.GenerateKey());
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false }) { Timeout = Patience.Limit * 2 };
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly Customer[] _customers;
    private readonly Customer _idle;
    private ImmutableList<CounterProcess> _all = [];
    private Task? _traffic;
    private uint _turn;

    public Shop() => (_idle, _customers) = (new Customer(this), [.. Enumerable.Range(0, 4).Select(_ => new Customer(this))]);

    /// <summary>Whether requests may fail, because the store is away.</summary>
    public bool AllowsErrors { get; set; }

    private CounterProcess[] Serving => [.. _all.Where(instance => instance.IsReady)];

    /// <summary>Starts the instances. The first time, the idle customer logs in and out and in, and the traffic begins.</summary>
    public async Task StartAsync(params string[] settings)
    {
        await AddAsync(settings);
        if (_traffic is null)
        {
            await _idle.VisitAsync(logsOut: true);
            await _idle.VisitAsync();
        }

        await Task.WhenAll(Enumerable.Range(1, Size - 1).Select(_ => AddAsync(settings)).ToArray());
        _traffic ??= Task.WhenAll(_customers.Select(customer => customer.RunAsync(_closing.Token)));
        await VisitedAsync();
    }

    /// <summary>Replaces one instance after the other. Each stops when its successor is ready.</summary>
    public async Task DeployAsync(params string[] settings)
    {
        foreach (CounterProcess old in Serving)
        {
            await AddAsync(settings);
            await VisitedAsync();
            await StopAsync(old);
        }

        await VisitedAsync();
    }

    /// <summary>A deployment that is rolled back after its first instance has served.</summary>
    public async Task TryOutAsync(params string[] settings)
    {
        await AddAsync(settings);
        await VisitedAsync();
        await StopAsync(_all[^1]);
    }

    /// <summary>Waits until the status and the text of each instance's health check match.</summary>
    public Task HasHealthAsync(string pattern) => Task.WhenAll(Serving.Select(instance => Eventually.Async(
        async () => Regex.IsMatch(await _client.GetStringAsync(new Uri(instance.Address!, "/health")), pattern),
        $"{instance}: {pattern}")));

    /// <summary>The requests that are under way get no answer.</summary>
    public Task KillAllAsync()
    {
        CounterProcess[] serving = Serving;
        Array.ForEach(serving, instance => instance.IsEnding = true);
        return Task.WhenAll(serving.Select(instance => instance.KillAsync()));
    }

    /// <summary>Waits until each customer has made more visits without a failure.</summary>
    public Task VisitedAsync(int visits = 4)
    {
        int[] before = Array.ConvertAll(_customers, customer => customer.Visits);
        return Eventually.Async(() => _customers.Zip(before).All(pair => pair.First.Visits >= pair.Second + visits), "the customers are served");
    }

    public Task LoggedAsync(string text) => Eventually.Async(() => Serving.Any(instance => instance.Transcript.Contains(text, StringComparison.Ordinal)), text);

    /// <summary>Ends the traffic, lets the idle customer return, replays all ended logins, and asserts that no answer was wrong.</summary>
    public async Task VerifyAsync()
    {
        await _closing.CancelAsync();
        await _traffic!;
        await _idle.VisitAsync();
        await Task.WhenAll(_customers.Append(_idle).Select(customer => customer.ReplayAllAsync()));
        TestContext.Out.WriteLine($"{_customers.Sum(customer => customer.Visits)} visits");
        Assert.That(_faults, Is.Empty);
        Assert.That(_idle.Visits, Is.EqualTo(3));
    }

    /// <returns>The page and the cookie that it sets; <see langword="null"/> without an answer.</returns>
    public async Task<(string Text, string? Cookie)?> GetAsync(string path, string cookie)
    {
        if (Serving is not [_, ..] serving)
        {
            return null;
        }

        (CounterProcess instance, bool allowedErrors) = (serving[Interlocked.Increment(ref _turn) % serving.Length], AllowsErrors);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(instance.Address!, path));
        request.Headers.TryAddWithoutValidation("Cookie", cookie);
        try
        {
            using HttpResponseMessage response = (await _client.SendAsync(request)).EnsureSuccessStatusCode();
            return (await response.Content.ReadAsStringAsync(), response.Headers.TryGetValues("Set-Cookie", out IEnumerable<string>? set) ? set.First().Split(';')[0] : null);
        }
        catch (HttpRequestException exception)
        {
            if (exception.StatusCode is null ? !instance.IsEnding : !allowedErrors && !AllowsErrors)
            {
                Fail($"{instance} has not answered {path}: {exception.Message}");
            }

            return null;
        }
    }

    public void Fail(string fault) => _faults.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {fault}");

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        foreach (CounterProcess instance in _all)
        {
            TestContext.Out.WriteLine($"{instance}\n{instance.Transcript}");
            await instance.DisposeAsync();
        }

        await (_traffic ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _client.Dispose();
        _closing.Dispose();
    }

    private static async Task StopAsync(CounterProcess instance)
    {
        instance.IsEnding = true;
        await instance.Process.SignalAsync("TERM");
        await instance.Process.ExitAsync(Patience.Limit);
    }

    private async Task AddAsync(string[] settings)
    {
        IPEndPoint endPoint = FreePort.Next();
        var instance = new CounterProcess(endPoint, Serving.Select(other => other.EndPoint).Append(endPoint), _key, [ShopApplication.Argument, .. settings]);
        _all = _all.Add(instance);
        Assert.That(await instance.Started.WaitAsync(Patience.Limit), Is.Not.Null, $"{instance} starts");
    }
}
