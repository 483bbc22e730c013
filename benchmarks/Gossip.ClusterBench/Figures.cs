using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gossip.ClusterBench;

/// <summary>How figures are printed: one JSON object, names in snake case, as the peers' programs print theirs.</summary>
internal static class Figures
{
    public const JsonKnownNamingPolicy Names = JsonKnownNamingPolicy.SnakeCaseLower;

    /// <summary>A lasting load is measured in this many consecutive turns, and each is printed.</summary>
    public const int Turns = 3;

    public static string ToJson<T>(JsonSerializerContext context, T figures) => JsonSerializer.Serialize(figures, typeof(T), context);

    public static double Round(double value, int digits = 3) => Math.Round(value, digits);
}
