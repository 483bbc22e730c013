using Gossip.ChaosTests.Network;

namespace Gossip.ChaosTests.Deployments;

/// <summary>Docker Swarm. Its name lists only healthy tasks, and the default route of a task does not lead to the others.</summary>
internal sealed class Swarm(Recipe file) : Platform
{
    /// <summary>Moby's <c>defaultGossipConvergeDelay</c>.</summary>
    private static readonly TimeSpan s_convergeDelay = TimeSpan.FromSeconds(2);

    private readonly Recipe _web = file["services.web"];

    public override int Replicas => _web["deploy.replicas"].Number ?? 1;

    protected override string ServiceName => "tasks.web";

    /// <summary>The docs ask for an export that belongs to the user.</summary>
    protected override string? VolumeOwner => file["volumes.data.driver_opts.type"].Text == "nfs" ? Container.User : null;

    public override async Task PrepareAsync(VirtualNetwork network, Action<Container> keep)
    {
        await network.AddDefaultRoutesAsync();
        await base.PrepareAsync(network, keep);
    }

    public override Task UpdateAsync()
    {
        int parallelism = _web["deploy.update_config.parallelism"].Number ?? 1;
        return _web["deploy.update_config.order"].Text == "start-first" ? RollAsync(parallelism, unavailable: 0) : StopFirstAsync(parallelism, keepsAddress: false);
    }

    public override Task MaintainAsync() => StopFirstAsync(Current.Length, keepsAddress: false);

    protected override ContainerSettings SettingsFor(Host host, Container? former)
    {
        var variables = _web["environment"].Fields.ToDictionary(pair => pair.Key, pair => Expand(pair.Value.Text!));
        return new ContainerSettings(variables, _web["stop_grace_period"].Time ?? TimeSpan.FromSeconds(10))
        {
            Volume = _web["volumes"].Words.SingleOrDefault()?.Split(':')[1],
            HostName = _web["hostname"].Text is { } name ? Expand(name) : null,
            Check = _web["healthcheck.test"].Words is ["CMD", .. var command] ? async _ => (await ChildProcess.RunAsync([.. host.Enter, .. command])).ExitCode == 0 : null,
            CheckInterval = _web["healthcheck.interval"].Time ?? TimeSpan.FromSeconds(30),
            IsListedOnlyWhenReady = true,
            QuietBeforeSignal = s_convergeDelay,
        };

        string Expand(string template) => template.Replace("{{.Task.ID}}", $"task{host.Index}", StringComparison.Ordinal);
    }
}
