using System.Net;

namespace Gossip.ChaosTests.Platforms;

/// <summary>An instance of the application in the folder Site on a loopback address, for Linux or for Windows.</summary>
/// <param name="endPoint">Where its node listens.</param>
/// <param name="cookies">The cookies of the visitor.</param>
internal sealed class LoopbackSite(IPEndPoint endPoint, CookieContainer cookies) : VisitedSite($"{endPoint}", cookies)
{
    public IPEndPoint EndPoint => endPoint;

    /// <summary>Starts the process, and waits until it listens. It has a key folder of its own, as on another machine.</summary>
    /// <param name="wine">Where it runs, or <see langword="null"/> for Linux.</param>
    /// <param name="settings">Its settings, as arguments.</param>
    public Task StartAsync(Wine? wine, params string[] settings)
    {
        string home = TemporaryFolder.Create("home");
        string[] arguments =
        [
            .. SiteProgram.Arguments, "--environment=Production", $"--Gossip:BindEndPoints={EndPoint}",
            $"--Gossip:KeyFolder={(wine is null ? home : Wine.PathOf(home))}", .. settings,
        ];
        return StartProgramAsync(wine, SiteProgram.Assembly, home, arguments);
    }
}
