using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;

namespace Gossip.ServiceDiscovery.Catalog;

/// <summary>A change token that counts as changed only after its callbacks have returned.</summary>
/// <remarks>
/// <para>
/// The framework's resolver puts it into a <see cref="CompositeChangeToken"/>, which counts as changed before its own callbacks. That token
/// calls them inside its lock, and also takes its lock when it is asked and finds a changed part. The resolver asks inside the lock that
/// its callback takes. With a part that counts as changed earlier, the two threads can deadlock (microsoft/aspire #9957).
/// </para>
/// <para>
/// So the callbacks run while <see cref="HasChanged"/> is still false, unlike those of other change tokens. That is safe, because the
/// composite token's callback marks that token as changed without asking its parts. A callback that is registered meanwhile is called
/// immediately, so no change is missed.
/// </para>
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and callers register after the change too.")]
internal sealed class ChangeSignal : IChangeToken
{
    private readonly CancellationTokenSource _callbacks = new();
    private volatile bool _hasChanged;

    /// <inheritdoc />
    public bool HasChanged => _hasChanged;

    /// <inheritdoc />
    public bool ActiveChangeCallbacks => true;

    /// <inheritdoc />
    public IDisposable RegisterChangeCallback(Action<object?> callback, object? state) =>
        new Registration(_callbacks.Token.UnsafeRegister(callback, state));

    /// <summary>Calls the callbacks. One that is registered from now on is called immediately.</summary>
    public void Raise()
    {
        try
        {
            _callbacks.Cancel();
        }
        finally
        {
            _hasChanged = true;
        }
    }

    /// <summary>
    /// Ends without waiting for a running callback. The composite token ends it inside its lock if a later part has changed already.
    /// </summary>
    private sealed class Registration(CancellationTokenRegistration registration) : IDisposable
    {
        public void Dispose() => registration.Unregister();
    }
}
