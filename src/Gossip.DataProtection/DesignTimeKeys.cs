using System.Xml.Linq;
using Gossip.Hosting.Storage;
using Gossip.Transports;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>
/// The keys under a design-time tool: those of the folder, if it exists, and new ones in memory. Every start of a host makes a key, so a
/// new one matters only once it protects something, such as seeded data. In Development, it is then saved. Elsewhere the log warns,
/// because the tool may run as another user than the instances, and a file that they cannot read would keep them from starting.
/// </summary>
/// <param name="folder">The key folder of the application; empty if it has none that lasts.</param>
/// <param name="isDevelopment">Whether the environment is Development.</param>
/// <param name="loggers">The loggers.</param>
internal sealed class DesignTimeKeys(string folder, bool isDevelopment, ILoggerFactory loggers) : IXmlRepository
{
    private readonly KeyLog _log = new(loggers);
    private readonly Lock _gate = new();

    /// <summary>The keys and revocations that this tool has made. Guarded by the gate.</summary>
    private readonly List<XElement> _added = [];

    /// <summary>The keys that have protected something. Guarded by the gate.</summary>
    private readonly HashSet<Guid> _used = [];

    public static DesignTimeKeys Create(string folder, IServiceProvider services) =>
        new(folder, services.GetService<IHostEnvironment>()?.IsDevelopment() == true, services.GetRequiredService<ILoggerFactory>());

    /// <inheritdoc />
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        lock (_gate)
        {
            IReadOnlyCollection<XElement> saved = Directory.Exists(folder)
                ? new FileSystemXmlRepository(new DirectoryInfo(folder), loggers.Guarded()).GetAllElements()
                : [];

            // The framework refuses all keys if one is there twice.
            HashSet<string?> savedKeys = [.. saved.Select(IdOf).OfType<string>()];
            return [.. saved, .. _added.Where(element => !savedKeys.Contains(IdOf(element))).Select(element => new XElement(element))];
        }
    }

    /// <inheritdoc />
    public void StoreElement(XElement element, string friendlyName)
    {
        lock (_gate)
        {
            _added.Add(new XElement(element));
        }
    }

    /// <summary>Called before a key protects something. Acts once for each key that this tool has made, and never fails the tool.</summary>
    public void SaveOrWarn(Guid key)
    {
        string? obstacle = null;
        lock (_gate)
        {
            if (_used.Add(key) && _added.Find(element => IdOf(element) == $"{key}") is { } made)
            {
                obstacle = Save(made, key);
            }
        }

        if (obstacle is not null)
        {
            _log.NotSavedByTool(key, obstacle);
        }
    }

    /// <summary>Returns the id of a key; <see langword="null"/> for a revocation.</summary>
    private static string? IdOf(XElement element) => (string?)element.Attribute("id");

    /// <returns>Why the key is not saved; <see langword="null"/> if it is.</returns>
    private string? Save(XElement element, Guid key)
    {
        if (folder is "")
        {
            return "The application has no lasting key folder on this machine. Set Gossip:KeyFolder.";
        }

        if (!isDevelopment)
        {
            return $"The folder '{folder}' has no current key, and a tool saves one only in Development.";
        }

        try
        {
            Disk.Local.CreateFolder(Path.GetFullPath(folder), isPrivate: true);
            KeyFolder.Open(folder, loggers).StoreElement(element, $"key-{key}");
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            return $"Make the folder '{folder}' writable. {exception.GetBaseException().Message}";
        }
    }
}
