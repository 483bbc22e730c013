using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Gossip.ChaosTests.Attack.Checks;
using Gossip.ChaosTests.Attack.Protection;

namespace Gossip.ChaosTests.Attack.Honest;

/// <summary>The node that is attacked, in a process of its own.</summary>
internal sealed class Victim : JsonProcess
{
    /// <summary>The victim's name.</summary>
    public const string NodeName = "victim";

    /// <summary>The most memory that the process may take, as docs/reference/guarantees.md says, in bytes.</summary>
    public const long MaximumMemory = 512L << 20;

    private readonly ConcurrentDictionary<string, string> _metadata = new();
    private readonly MessageLedger _ledger;
    private readonly Findings _findings;

    private Victim(IProtection protection, MessageLedger ledger, Findings findings)
        : base(NodeName, ChildProcess.Start(
            [
                "env", $"DOTNET_GCHeapHardLimit={MaximumMemory.ToString("x", CultureInfo.InvariantCulture)}",
                .. GossipProgram.CommandLine, "agent", "--json", "--name", NodeName, "--bind", "127.0.0.1:0", .. protection.AgentOptions(NodeName),
            ]))
    {
        _ledger = ledger;
        _findings = findings;
        Following = FollowAsync();
    }

    /// <summary>Where it listens.</summary>
    public IPEndPoint EndPoint => IPEndPoint.Parse(Address);

    /// <summary>Whether the process has ended.</summary>
    public bool HasEnded => Following.IsCompleted;

    /// <summary>Completes when the process has ended for any reason.</summary>
    public Task Following { get; }

    /// <summary>Starts it.</summary>
    /// <param name="protection">How its cluster is protected.</param>
    /// <param name="ledger">Where it notes messages.</param>
    /// <param name="findings">Where it notes what should not be.</param>
    public static async Task<Victim> StartAsync(IProtection protection, MessageLedger ledger, Findings findings)
    {
        var victim = new Victim(protection, ledger, findings);
        try
        {
            await victim.UntilStartedAsync();
            return victim;
        }
        catch
        {
            await victim.DisposeAsync();
            throw;
        }
    }

    /// <summary>What it knows of a member's metadata.</summary>
    /// <param name="name">The member.</param>
    public string? MetadataOf(string name) => _metadata.GetValueOrDefault(name);

    private async Task FollowAsync()
    {
        await foreach (AgentEvent line in Events.ReadAsync())
        {
            switch (line.Kind)
            {
                case "joined" or "updated":
                    _metadata[line.Name!] = line.Meta ?? "";
                    break;
                case "failed" when HonestMember.IsDirect(line.Name!):
                    _findings.Add("The victim holds honest members for alive", line.ToString());
                    break;
                case "message" when !_ledger.Receive(line.Content ?? "", Name):
                    _findings.Add("Only messages of honest members arrive", line.ToString());
                    break;
            }
        }
    }
}
