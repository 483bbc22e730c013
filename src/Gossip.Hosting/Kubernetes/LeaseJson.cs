using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Hosting.Kubernetes;

/// <summary>
/// The stored form of a Lease. The content is an annotation, and has its own version. A Lease has no owner: Kubernetes would delete it
/// with a pod whose process may still run.
/// </summary>
internal static class LeaseJson
{
    /// <summary>The field manager, and the value of the label that marks a Lease as Gossip's.</summary>
    public const string Manager = "gossip";

    private const string ManagerLabel = "app.kubernetes.io/managed-by", SetLabel = "gossip-set", ContentAnnotation = "gossip-content";

    public static string SelectorOf(string set) => $"{ManagerLabel}={Manager},{SetLabel}={set}";

    public static string NameOf(string set, string id) => $"gossip-{set}-{id}";

    /// <summary>The time makes each renewal a change. The server records its own time only for a change.</summary>
    public static byte[] Write(string set, string id, string content, DateTimeOffset now) => Encoding.UTF8.GetBytes(new JsonObject
    {
        ["apiVersion"] = "coordination.k8s.io/v1",
        ["kind"] = "Lease",
        ["metadata"] = new JsonObject
        {
            ["name"] = NameOf(set, id),
            ["labels"] = new JsonObject { [ManagerLabel] = Manager, [SetLabel] = set },
            ["annotations"] = new JsonObject { [ContentAnnotation] = content },
        },
        ["spec"] = new JsonObject { ["renewTime"] = now.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.ffffffZ", CultureInfo.InvariantCulture) },
    }.ToJsonString());

    /// <summary>Reads one page of a list.</summary>
    /// <returns>The Leases with a name of the set, and the token for the next page, which is empty after the last.</returns>
    /// <exception cref="JsonException">It is no list of Leases. Taking it for an empty one would hide the other instances.</exception>
    public static (List<Lease> Leases, string Next) ReadPage(byte[] body, string set)
    {
        var page = JsonNode.Parse(body);
        if (Text(page, "kind") != "LeaseList")
        {
            throw new JsonException("The API server has answered with something other than a list of Leases.");
        }

        string prefix = NameOf(set, "");
        IEnumerable<Lease> leases =
            from item in Find(page, "items") as JsonArray ?? []
            let name = Text(item, "metadata", "name")
            where name.StartsWith(prefix, StringComparison.Ordinal)
            select new Lease(name[prefix.Length..], Text(item, "metadata", "annotations", ContentAnnotation), FindRenewal(item));
        return ([.. leases], Text(page, "metadata", "continue"));
    }

    /// <summary>Returns the message of a failure; empty if the answer is no Status, as from a load balancer.</summary>
    public static string ReadMessage(byte[] body)
    {
        try
        {
            return Text(JsonNode.Parse(body), "message");
        }
        catch (JsonException)
        {
            return "";
        }
    }

    /// <summary>A restore from a backup drops the server's record. The writer's own time then takes its place.</summary>
    private static DateTimeOffset FindRenewal(JsonNode? lease)
    {
        JsonArray records = Find(lease, "metadata", "managedFields") as JsonArray ?? [];
        JsonNode? own = records.FirstOrDefault(record => Text(record, "manager") == Manager);
        return ParseTime(Text(own, "time")) ?? ParseTime(Text(lease, "spec", "renewTime")) ?? DateTimeOffset.UnixEpoch;
    }

    private static DateTimeOffset? ParseTime(string text) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out DateTimeOffset time) ? time : null;

    private static string Text(JsonNode? node, params string[] path) =>
        Find(node, path) is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    private static JsonNode? Find(JsonNode? node, params string[] path) =>
        path.Aggregate(node, (parent, name) => (parent as JsonObject)?[name]);
}

/// <summary>A Lease of Gossip.</summary>
/// <param name="Id">Identifies it in its set.</param>
/// <param name="Content">An entry or a document; empty if that is missing.</param>
/// <param name="Renewed">When it was last written, to the second, by the clock of the API server.</param>
internal sealed record Lease(string Id, string Content, DateTimeOffset Renewed);
