using System.Net;
using Gossip.ChaosTests.Platforms;

namespace Gossip.ChaosTests.Deployments;

/// <summary>The template's compose.yaml and nginx.conf, as they are, run by Docker Compose on an <see cref="Engine"/>.</summary>
internal sealed class ComposeProject(Engine engine) : IDeployment, IParticipant
{
    private const string Up = "up --detach --pull never";

    private readonly string _folder = TemporaryFolder.Create("compose");
    private readonly SiteClient _balancer = new("nginx", engine.Namespace, IPAddress.Loopback) { Repeats = 1 };

    /// <summary>The log of each container that has run the application, by its id.</summary>
    private readonly Dictionary<string, string> _logs = [];

    public string Name => "Compose";

    public string Address => _folder;

    public string Transcript => string.Join('\n', _logs.Select(log => $"-- {log.Key}\n{log.Value}"));

    /// <summary>The oldest comes first.</summary>
    public SiteClient[] Instances { get; private set; } = [];

    public SiteClient[] Entrances => [_balancer];

    /// <summary>Writes the files.</summary>
    /// <param name="settings">Further settings of the service <c>web</c>, as one line of YAML.</param>
    public async Task WriteAsync(string settings)
    {
        foreach (string file in (string[])["compose.yaml", "nginx.conf"])
        {
            await File.WriteAllTextAsync($"{_folder}/{file}", Repository.Read($"src/Gossip.Templates/content/gossip-web/{file}"));
        }

        string arguments = string.Join(", ", SiteProgram.Arguments.Where(argument => !argument.Contains("LogLevel", StringComparison.Ordinal))
            .Append("--Logging:LogLevel:Microsoft.AspNetCore=Warning").Select(argument => $"'{argument}'"));
        await File.WriteAllTextAsync($"{_folder}/.env", $"GOSSIP_KEY={Convert.ToBase64String(new byte[32])}");
        await File.WriteAllTextAsync($"{_folder}/compose.override.yaml", $"services: {{ web: {{ command: [{arguments}], {settings} }} }}");
    }

    public Task StartAsync() => ComposeAsync(Up);

    /// <summary>Replaces all containers of the application, as a new image does.</summary>
    public Task UpdateAsync() => ComposeAsync($"{Up} --no-deps --force-recreate web");

    /// <summary>Without the time, Podman 4.3 kills the containers immediately.</summary>
    public Task RestartAsync() => ComposeAsync("restart --timeout 40 web");

    public Task ScaleAsync(int replicas) => ComposeAsync($"{Up} --no-recreate --scale web={replicas}");

    public Task KillOldestAsync() => ChangeAsync($"podman kill {Instances[0].Name}");

    /// <summary>Takes what the containers that run have logged so far into the <see cref="Transcript"/>.</summary>
    public async Task ReadLogsAsync()
    {
        foreach (SiteClient instance in Instances)
        {
            _logs[instance.Name] = await engine.RunAsync($"podman logs {instance.Name} 2>&1");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await ReadLogsAsync();
        Array.ForEach([_balancer, .. Instances], client => client.Dispose());
    }

    private Task ComposeAsync(string command) => ChangeAsync($"cd '{_folder}' && docker-compose --project-name shop {command}");

    private async Task ChangeAsync(string command)
    {
        const string Format = "{{.State.StartedAt.UnixNano}} {{.ID}} {{.NetworkSettings.Networks.shop_default.IPAddress}}";
        await ReadLogsAsync();
        Array.ForEach(Instances, client => client.Dispose());
        Instances = [];
        await engine.RunAsync(command);
        string running = await engine.RunAsync(
            $"podman inspect --format '{Format}' $(podman ps --quiet --filter label=com.docker.compose.service=web) | sort -n");
        Instances =
        [
            .. from line in running.Split('\n', StringSplitOptions.RemoveEmptyEntries)
               let words = line.Split(' ')
               select new SiteClient(words[1][..12], engine.Namespace, IPAddress.Parse(words[2])),
        ];
    }
}
