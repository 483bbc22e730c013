namespace Gossip.AspNetCore.Forwarding;

/// <summary>
/// What the serving instance tells the entry, the instance at which a request has arrived. Each note is its kind in one byte, the length of its
/// content in four, and that content. All kinds but the first say what HTTP/1.1 cannot, and their content is <see cref="Texts"/>.
/// </summary>
internal enum Note : byte
{
    /// <summary>The next bytes of the response.</summary>
    Data,

    /// <summary>This instance serves the request, so the entry may send its body.</summary>
    Accepted,

    /// <summary>The response's trailers, which may be none.</summary>
    Trailers,

    /// <summary>The application has reset the request with this error code, or has aborted it if there is none.</summary>
    Reset,

    /// <summary>The application has changed how slowly the client may read: bytes a second and ticks of grace, or nothing for no limit.</summary>
    ResponseRate,

    /// <summary>The application has finished. Until then, another request on this stream would have to wait.</summary>
    Ended,

    /// <summary>The last note. A request that has had no other note was not begun, and will not be.</summary>
    Closed,
}
