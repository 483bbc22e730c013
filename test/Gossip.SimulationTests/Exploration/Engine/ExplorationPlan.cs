using System.Globalization;
using Gossip.Security;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>
/// A cluster and all its faults, as data. A plan that is printed, parsed and run again produces the same run, packet by packet.
/// </summary>
internal sealed record ExplorationPlan
{
    /// <summary>Decides everything that is random in the run.</summary>
    public int Seed { get; init; }

    /// <summary>The number of nodes. They are numbered from 0 and named node-0, node-1, …</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>The number of nodes that start immediately. The others start only with <see cref="FaultKind.Restart"/>.</summary>
    public int Starters { get; init; } = 3;

    /// <summary>The duration of the faults, in seconds.</summary>
    public double Seconds { get; init; } = 300;

    /// <summary>Whether all nodes use the local preset instead of the LAN preset.</summary>
    public bool LocalPreset { get; init; }

    /// <summary>See <see cref="GossipOptions.EnableCompression"/>.</summary>
    public bool Compression { get; init; } = true;

    /// <summary>See <see cref="GossipOptions.AllowStreamPing"/>.</summary>
    public bool StreamPings { get; init; } = true;

    /// <summary>Whether the nodes encrypt.</summary>
    public bool Key { get; init; }

    /// <summary>Whether node i speaks protocol 1 + i mod 5. Otherwise all nodes speak protocol 2.</summary>
    public bool MixedProtocols { get; init; }

    /// <summary>See <see cref="GossipOptions.DeadNodeReclaimTime"/>; in seconds.</summary>
    public double Reclaim { get; init; }

    /// <summary>See <see cref="GossipLimits.PacketBufferSize"/>.</summary>
    public int PacketSize { get; init; } = 1400;

    /// <summary>See <see cref="GossipLimits.HandoffQueueDepth"/>.</summary>
    public int QueueDepth { get; init; } = 1024;

    /// <summary>
    /// Whether running nodes are joined again whenever they lose each other permanently after all faults. Otherwise, only nodes that are
    /// already separated when the faults stop are joined again.
    /// </summary>
    public bool Rejoin { get; init; } = true;

    /// <summary>What goes on during the last 30 s of the faults, and again when the views have become equal.</summary>
    public PlannedLoad Load { get; init; } = PlannedLoad.None;

    /// <summary>Whether a <see cref="RestartCheck"/> ends the run.</summary>
    public bool Restarts { get; init; }

    /// <summary>Whether a <see cref="HeavyTrafficCheck"/> follows the faults.</summary>
    public bool HeavyTraffic { get; init; }

    /// <summary>The faults, in any order.</summary>
    public IReadOnlyList<Fault> Faults { get; init; } = [];

    /// <summary>Parses a plan as written by <see cref="ToString"/>.</summary>
    /// <exception cref="FormatException">The text is not a plan.</exception>
    public static ExplorationPlan Parse(string text)
    {
        var plan = new ExplorationPlan();
        var faults = new List<Fault>();
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (line.StartsWith("at ", StringComparison.Ordinal))
            {
                faults.Add(Fault.Parse(line));
            }
            else
            {
                plan = plan.With(line);
            }
        }

        return plan with { Faults = faults };
    }

    /// <summary>Returns the options of a node.</summary>
    public GossipOptions OptionsOf(int node)
    {
        GossipOptions preset = LocalPreset ? GossipOptions.Local() : GossipOptions.Lan();
        GossipOptions options = preset with
        {
            EnableCompression = Compression,
            Keyring = Key ? new Keyring(new byte[32]) : null,
            AllowStreamPing = StreamPings ? null : _ => false,
            ProtocolVersion = MixedProtocols ? (byte)(1 + (node % 5)) : preset.ProtocolVersion,
            DeadNodeReclaimTime = TimeSpan.FromSeconds(Reclaim),
            Limits = new() { PacketBufferSize = PacketSize, HandoffQueueDepth = QueueDepth },
        };
        return Load.ApplyTo(options, node);
    }

    /// <summary>Returns the options of a node, with the values that the simulation has assigned to it.</summary>
    public GossipOptions OptionsOf(int node, GossipOptions assigned) => OptionsOf(node) with
    {
        NodeName = assigned.NodeName,
        Transport = assigned.Transport,
        TimeProvider = assigned.TimeProvider,
        Scheduler = assigned.Scheduler,
        RandomSeed = assigned.RandomSeed,
    };

    /// <inheritdoc />
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"""
        seed {Seed}, nodes {Nodes}, starters {Starters}, seconds {Seconds}, local-preset {LocalPreset}, compression {Compression}
        stream-pings {StreamPings}, mixed-protocols {MixedProtocols}, reclaim {Reclaim}, packet-size {PacketSize}, queue-depth {QueueDepth}
        rejoin {Rejoin}, key {Key}, restarts {Restarts}, heavy-traffic {HeavyTraffic}, {Load}
        {string.Join('\n', Faults)}
        """);

    private ExplorationPlan With(string line)
    {
        ExplorationPlan plan = this;
        foreach (string setting in line.Split(',', StringSplitOptions.TrimEntries))
        {
            string[] words = setting.Split(' ');
            plan = words.Length == 2 ? plan.With(words[0], words[1]) : throw new FormatException($"'{setting}' is not a setting of a plan.");
        }

        return plan;
    }

    private ExplorationPlan With(string name, string value) => name switch
    {
        "seed" => this with { Seed = Integer(value) },
        "nodes" => this with { Nodes = Integer(value) },
        "starters" => this with { Starters = Integer(value) },
        "seconds" => this with { Seconds = double.Parse(value, CultureInfo.InvariantCulture) },
        "local-preset" => this with { LocalPreset = bool.Parse(value) },
        "compression" => this with { Compression = bool.Parse(value) },
        "stream-pings" => this with { StreamPings = bool.Parse(value) },
        "mixed-protocols" => this with { MixedProtocols = bool.Parse(value) },
        "reclaim" => this with { Reclaim = double.Parse(value, CultureInfo.InvariantCulture) },
        "packet-size" => this with { PacketSize = Integer(value) },
        "queue-depth" => this with { QueueDepth = Integer(value) },
        "key" => this with { Key = bool.Parse(value) },
        "restarts" => this with { Restarts = bool.Parse(value) },
        "heavy-traffic" => this with { HeavyTraffic = bool.Parse(value) },
        "rejoin" => this with { Rejoin = bool.Parse(value) },
        _ => this with { Load = Load.With(name, value) ?? throw new FormatException($"'{name}' is not a setting of a plan.") },
    };

    private static int Integer(string value) => int.Parse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
}
