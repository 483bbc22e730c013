using System.Collections.Concurrent;
using System.Xml.Linq;
using Gossip.Transports;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>The keys under a design-time tool: those of the folder, if it exists, and new ones in memory. Nothing is written.</summary>
internal sealed class UnsavedKeys(string folder, ILoggerFactory loggers) : IXmlRepository
{
    private readonly ConcurrentQueue<XElement> _added = new();

    /// <inheritdoc />
    public IReadOnlyCollection<XElement> GetAllElements() =>
    [
        .. Directory.Exists(folder) ? new FileSystemXmlRepository(new DirectoryInfo(folder), loggers.Guarded()).GetAllElements() : [],
        .. _added.Select(element => new XElement(element)),
    ];

    /// <inheritdoc />
    public void StoreElement(XElement element, string friendlyName) => _added.Enqueue(new XElement(element));
}
