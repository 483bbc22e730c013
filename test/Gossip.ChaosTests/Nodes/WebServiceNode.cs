using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Relay;

namespace Gossip.ChaosTests.Nodes;

/// <summary>An instance of docs/samples/WebService on a host, with a client on the same host.</summary>
internal sealed partial class WebServiceNode : IParticipant
{
    private const int HttpPort = 5000;

    private readonly HttpClient _http;

    /// <summary>Starts an instance, without waiting for it.</summary>
    /// <param name="name">The name of its node.</param>
    /// <param name="host">Where.</param>
    /// <param name="seed">The host through which it joins.</param>
    public WebServiceNode(string name, Host host, Host seed)
    {
        (Name, Host) = (name, host);
        string program = FindProgram();
        Process = host.Start(
            Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet", program, "--contentRoot", Path.GetDirectoryName(program)!,
            "--urls", $"http://0.0.0.0:{HttpPort}", $"--Gossip:NodeName={name}", $"--Gossip:BindEndPoints={host.EndPoint}", $"--Gossip:Seeds={seed.EndPoint}",
            "--Logging:Console:FormatterName=simple", "--Logging:Console:FormatterOptions:SingleLine=true", "--Logging:LogLevel:Microsoft.AspNetCore=None",
            "--Logging:Console:FormatterOptions:UseUtcTimestamp=true", "--Logging:Console:FormatterOptions:TimestampFormat=HH:mm:ss.fff yyyy-MM-dd ");
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, cancellationToken) => ConnectAsync(cancellationToken) })
        {
            BaseAddress = new Uri($"http://localhost:{HttpPort}"),
        };
    }

    /// <inheritdoc />
    public string Name { get; }

    public Host Host { get; }

    public ChildProcess Process { get; }

    /// <inheritdoc />
    public string Address => Host.EndPoint.ToString();

    /// <inheritdoc />
    public string Transcript => Process.Transcript;

    /// <summary>Waits until the instance has logged a text.</summary>
    /// <returns>When it did so, by its own clock.</returns>
    public async Task<DateTime> WaitForLogAsync(string text)
    {
        string line = await Process.Output.WaitForAsync(line => line.Contains(text, StringComparison.Ordinal), Patience.Limit, $"{Name} logs '{text}'");
        const string Format = "HH:mm:ss.fff yyyy-MM-dd";
        return DateTime.ParseExact(line[..Format.Length], Format, CultureInfo.InvariantCulture);
    }

    /// <summary>Has the instance call <c>http://web</c>, which service discovery resolves.</summary>
    /// <returns>The name of the instance that answered; <see langword="null"/> if the call failed or was cancelled.</returns>
    public async Task<string?> AskAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await _http.GetStringAsync("/ask", cancellationToken)).Split(' ')[0];
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Returns the number of members that the instance has a link with.</summary>
    public async Task<int> CountLinksAsync() =>
        ActiveLinks().Match(await _http.GetStringAsync("/metrics")) is { Success: true } match ? int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture) : 0;

    /// <inheritdoc />
    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return Process.DisposeAsync();
    }

    private async ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        Socket socket = NamespaceSockets.Create(Host.Namespace, 1, AddressFamily.InterNetwork, SocketType.Stream)[0];
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, HttpPort, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>The sample is built with these tests, in the same configuration.</summary>
    private static string FindProgram()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        string output = Path.Combine("bin", folder.Parent!.Name, folder.Name);
        while (!File.Exists(Path.Combine(folder.FullName, "Gossip.sln")))
        {
            folder = folder.Parent ?? throw new DirectoryNotFoundException($"No Gossip.sln above {AppContext.BaseDirectory}.");
        }

        return Path.Combine(folder.FullName, "docs", "samples", "WebService", output, "WebService.dll");
    }

    [GeneratedRegex(@"^gossip_link_active\w*(?:\{.*\})? (\d+)", RegexOptions.Multiline)]
    private static partial Regex ActiveLinks();
}
