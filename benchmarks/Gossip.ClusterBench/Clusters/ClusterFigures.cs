using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gossip.ClusterBench.Clusters;

/// <summary>What one run shows. Seconds are −1 where the time allowed did not suffice.</summary>
[SuppressMessage("Performance", "CA1812", Justification = "Made by the run.")]
internal sealed record ClusterFigures
{
    public int N { get; init; }

    /// <inheritdoc cref="Arrivals.Late"/>
    public int Late { get; init; }

    /// <summary>From the first join until the last node is due to join.</summary>
    public double LastS { get; init; }

    public double CreateS { get; set; }

    /// <summary>From then on until every node's own join has returned.</summary>
    public double JoinS { get; set; }

    /// <summary>From then on until every node sees all.</summary>
    public double ConvergeAfterJoinS { get; set; } = -1;

    /// <summary>Processor time from the first join on.</summary>
    public double CpuUntilConvergedS { get; set; }

    public double SteadyCpuMsPerNodeS { get; set; } = -1;

    public double RssMb { get; set; }

    /// <summary>The highest resident memory of the whole run.</summary>
    public double PeakMb { get; set; }

    /// <summary>From the shutdown of some nodes until every other one says so.</summary>
    public double DetectAllS { get; set; } = -1;

    /// <summary>Joins that failed and were tried again.</summary>
    public int JoinRetries { get; set; }

    public double AllocatedMbUntilConverged { get; set; }

    /// <summary>For how long the garbage collector has stopped all nodes.</summary>
    public double PausedUntilConvergedS { get; set; }

    public double SteadyAllocatedKbPerNodeS { get; set; } = -1;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, int>? JoinFailures { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, long>? CountersUntilConverged { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, long>? CountersSteady { get; set; }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = Figures.Names)]
[JsonSerializable(typeof(ClusterFigures))]
internal sealed partial class ClusterJson : JsonSerializerContext;
