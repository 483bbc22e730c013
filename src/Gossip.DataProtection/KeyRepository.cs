using System.Diagnostics.CodeAnalysis;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Gossip.DataProtection;

/// <summary>The keys of this instance: those that the framework stores here, and those that arrive from other instances.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer.")]
internal sealed class KeyRepository(IXmlRepository folder) : IXmlRepository
{
    private readonly Lock _gate = new();
    private CancellationTokenSource _arrival = new();

    /// <summary>Raised after a change that was made on this instance.</summary>
    public event Action? Changed;

    /// <summary>Cancelled when keys arrive from another instance.</summary>
    public CancellationToken Arrival => Volatile.Read(ref _arrival).Token;

    /// <inheritdoc />
    public IReadOnlyCollection<XElement> GetAllElements() => folder.GetAllElements();

    /// <inheritdoc />
    public void StoreElement(XElement element, string friendlyName)
    {
        lock (_gate)
        {
            folder.StoreElement(element, friendlyName);
        }

        Changed?.Invoke();
    }

    /// <summary>Returns what this instance shares.</summary>
    public KeyElement[] Read() => [.. GetAllElements().Select(KeyElement.From).OfType<KeyElement>()];

    /// <summary>Stores what is new.</summary>
    /// <returns>The number of new elements.</returns>
    public int Merge(IEnumerable<KeyElement> elements)
    {
        KeyElement[] added;
        lock (_gate)
        {
            added = [.. elements.ExceptBy(Read().Select(element => element.Name), element => element.Name)];
            foreach (KeyElement element in added)
            {
                folder.StoreElement(element.Xml, element.Name);
            }
        }

        if (added.Length > 0)
        {
            Interlocked.Exchange(ref _arrival, new CancellationTokenSource()).Cancel();
        }

        return added.Length;
    }
}
