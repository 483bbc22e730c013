namespace Gossip.ServiceDiscovery.Tests.Load;

/// <summary>Starts docs/samples/WebService, in a process of its own.</summary>
internal static class WebServiceProcess
{
    /// <summary>Starts an instance, and waits until it listens.</summary>
    /// <param name="name">The name of its node.</param>
    /// <param name="seed">A member of the cluster.</param>
    /// <param name="clusterName">The name of the cluster.</param>
    /// <param name="settings">More arguments.</param>
    public static async Task<WebProcess> StartAsync(string name, string seed, string clusterName, params string[] settings)
    {
        string program = Repository.BuiltSample("WebService", "WebService.dll");
        string[] arguments =
        [
            program, "--contentRoot", Path.GetDirectoryName(program)!, "--urls", "http://127.0.0.1:0", $"--Gossip:NodeName={name}",
            "--Gossip:BindEndPoints=127.0.0.1:0", $"--Gossip:Seeds={seed}", $"--Gossip:ClusterName={clusterName}", .. settings,
        ];
        var instance = new WebProcess(name, ChildProcess.Start(WebProcess.Dotnet, arguments));
        await instance.FindUrlAsync();
        return instance;
    }
}
