using System.Buffers;
using System.Globalization;
using System.Text;

namespace Gossip.ServiceDiscovery;

/// <summary>
/// Reads and writes the record in a member's metadata that lists its services (docs/design/formats.md), such as
/// <c>svc1;orders=http:8080,admin/http:9000</c>. The record is at the end of the metadata. Bytes before it belong to the application and are
/// separated from it by a zero byte.
/// </summary>
/// <remarks>
/// Reading accepts any data from the network. It skips each part that has an unknown format, so that later versions can extend the record.
/// </remarks>
public static class ServiceRecord
{
    /// <summary>The maximum length of the metadata in bytes, including the application's part.</summary>
    public const int MaximumLength = 512;

    internal const string AllowedName = "1 to 63 letters, digits, hyphens and dots, the first a letter or digit";
    internal const string AllowedScheme = "1 to 15 letters and digits, the first a letter";
    private const int LongestName = 63;
    private const int LongestScheme = 15;

    private static readonly SearchValues<char> Letters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz");
    private static readonly SearchValues<char> LettersAndDigits = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789");
    private static readonly SearchValues<char> NameCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789-.");

    private static ReadOnlySpan<byte> Marker => "svc1;"u8;

    private static ReadOnlySpan<byte> MarkerAfterOthers => "\0svc1;"u8;

    /// <summary>Writes metadata.</summary>
    /// <param name="application">The application's part. If it contains a record, the record is replaced.</param>
    /// <param name="endpoints">The endpoints to publish. If there are none, only the application's part is returned.</param>
    /// <returns>The metadata.</returns>
    /// <exception cref="ArgumentException">The metadata would be longer than <see cref="MaximumLength"/> bytes.</exception>
    public static byte[] Write(ReadOnlySpan<byte> application, IEnumerable<PublishedEndpoint> endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ReadOnlySpan<byte> own = ApplicationPart(application);
        string services = string.Join(
            ';', endpoints.Distinct().GroupBy(endpoint => endpoint.Service, (service, all) => $"{service}={string.Join(',', all.Select(TextOf))}"));
        if (services.Length == 0)
        {
            return own.ToArray();
        }

        byte[] metadata = [.. own, .. own.IsEmpty ? Marker : MarkerAfterOthers, .. Encoding.ASCII.GetBytes(services)];
        return metadata.Length <= MaximumLength
            ? metadata
            : throw new ArgumentException(
                $"The metadata would have {metadata.Length} bytes, allowed are {MaximumLength}: {own.Length} of the application, "
                + $"{metadata.Length - own.Length} for services.",
                nameof(endpoints));
    }

    /// <summary>Reads the endpoints that a member publishes.</summary>
    /// <param name="metadata">The member's metadata, which can be any data.</param>
    /// <returns>The endpoints, or an empty list if there is no record. Never throws.</returns>
    public static IReadOnlyList<PublishedEndpoint> Read(ReadOnlySpan<byte> metadata)
    {
        int start = StartOf(metadata, out int length);
        return start < 0 ? [] : ReadServices(Encoding.ASCII.GetString(metadata[(start + length)..]));
    }

    /// <summary>Returns the application's part of the metadata: the bytes before the record, or everything if there is no record.</summary>
    /// <param name="metadata">The metadata.</param>
    /// <returns>A slice of the metadata.</returns>
    public static ReadOnlySpan<byte> ApplicationPart(ReadOnlySpan<byte> metadata)
    {
        int start = StartOf(metadata, out _);
        return start < 0 ? metadata : metadata[..start];
    }

    internal static bool IsName(ReadOnlySpan<char> text) =>
        text.Length is >= 1 and <= LongestName && LettersAndDigits.Contains(text[0]) && !text.ContainsAnyExcept(NameCharacters);

    internal static bool IsScheme(ReadOnlySpan<char> text) =>
        text.Length is >= 1 and <= LongestScheme && Letters.Contains(text[0]) && !text.ContainsAnyExcept(LettersAndDigits);

    /// <summary>Finds the last marker. The application's part can contain any bytes, but the record contains no zero byte.</summary>
    private static int StartOf(ReadOnlySpan<byte> metadata, out int markerLength)
    {
        markerLength = MarkerAfterOthers.Length;
        int start = metadata.LastIndexOf(MarkerAfterOthers);
        if (start < 0 && metadata.StartsWith(Marker))
        {
            markerLength = Marker.Length;
            start = 0;
        }

        return start;
    }

    private static string TextOf(PublishedEndpoint endpoint) =>
        string.Create(CultureInfo.InvariantCulture, $"{(endpoint.Name.Length > 0 ? $"{endpoint.Name}/" : "")}{endpoint.Scheme}:{endpoint.Port}");

    private static List<PublishedEndpoint> ReadServices(ReadOnlySpan<char> services)
    {
        var endpoints = new List<PublishedEndpoint>();
        foreach (Range part in services.Split(';'))
        {
            ReadOnlySpan<char> service = services[part];
            int equals = service.IndexOf('=');
            if (equals > 0 && IsName(service[..equals]))
            {
                ReadEndpoints(service[..equals].ToString(), service[(equals + 1)..], endpoints);
            }
        }

        return endpoints;
    }

    private static void ReadEndpoints(string service, ReadOnlySpan<char> texts, List<PublishedEndpoint> endpoints)
    {
        foreach (Range part in texts.Split(','))
        {
            ReadOnlySpan<char> text = texts[part];
            int slash = text.IndexOf('/');
            ReadOnlySpan<char> name = slash < 0 ? "" : text[..slash];
            ReadOnlySpan<char> location = text[(slash + 1)..];
            int colon = location.IndexOf(':');
            if ((slash < 0 || IsName(name))
                && colon > 0
                && IsScheme(location[..colon])
                && ushort.TryParse(location[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)
                && port > 0)
            {
                endpoints.Add(new PublishedEndpoint(service, port, location[..colon].ToString(), name.ToString()));
            }
        }
    }
}
