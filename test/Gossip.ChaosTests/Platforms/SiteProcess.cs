using System.Net;
using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Relay;

namespace Gossip.ChaosTests.Platforms;

/// <summary>
/// An instance of the application in the folder Site, as in a container on a host: with its own host name and environment, and a hosts file as its only
/// source of names.
/// </summary>
internal sealed class SiteProcess : WebProcess, IParticipant
{
    private const string Isolate = """
        mount --bind "$1/hosts" /etc/hosts
        mount --bind "$1/nsswitch.conf" /etc/nsswitch.conf
        echo "$2" > /proc/sys/kernel/hostname
        shift 2
        exec "$@"
        """;

    private static int s_lastPort = 5000;

    private readonly Host _host;

    /// <summary>Starts an instance, without waiting for it.</summary>
    /// <param name="host">Where.</param>
    /// <param name="etc">A folder with the files hosts and nsswitch.conf.</param>
    /// <param name="cookies">The cookies of the visitor.</param>
    /// <param name="variables">Its environment, each as NAME=value.</param>
    public SiteProcess(Host host, string etc, CookieContainer cookies, IEnumerable<string> variables)
        : this(host, Interlocked.Increment(ref s_lastPort), etc, cookies, variables)
    {
    }

    private SiteProcess(Host host, int port, string etc, CookieContainer cookies, IEnumerable<string> variables)
        : base(
            $"site-{port}",
            Start(host, port, etc, variables),
            NamespaceHttp.Handler(host.Namespace, new IPEndPoint(IPAddress.Loopback, port), cookies))
    {
        _host = host;
        Url = new Uri("http://localhost");
    }

    public string Address => $"{_host.Address}";

    private static ChildProcess Start(Host host, int port, string etc, IEnumerable<string> variables)
    {
        return host.Start(
        [
            "unshare", "--mount", "--uts", "sh", "-ec", Isolate, "sh", etc, $"machine-{host.Index}",
            "env", $"HOME={TemporaryFolder.Create("home")}", "ASPNETCORE_ENVIRONMENT=Production", .. variables,
            .. SiteProgram.CommandLine, .. SiteProgram.Arguments, "--contentRoot", SiteProgram.Folder, "--urls", $"http://127.0.0.1:{port}",
        ]);
    }
}
