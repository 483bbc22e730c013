using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Gossip.Messaging.Calls;

/// <summary>The checks that the parts of a messenger share.</summary>
internal static class MessengerGuard
{
    /// <summary>In bytes as UTF-8.</summary>
    public const int MaximumNameLength = 512;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static void CheckName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);

        // Half of a surrogate pair causes an ArgumentException here. Other members would read another name.
        if (name.Length > MaximumNameLength || StrictUtf8.GetByteCount(name) > MaximumNameLength)
        {
            throw new ArgumentException(
                $"The name has {Encoding.UTF8.GetByteCount(name):N0} bytes; at most {MaximumNameLength} are allowed.", nameof(name));
        }
    }

    /// <summary>Returns the failure of a call that was waiting when the messenger stopped.</summary>
    public static ObjectDisposedException Stopped() => new("Messenger");

    [SuppressMessage("Maintainability", "CA1513", Justification = "The parts do not know the type of the messenger.")]
    public static void ThrowIfStopped(bool hasStopped)
    {
        if (hasStopped)
        {
            throw new ObjectDisposedException("Gossip.Messaging.Messenger");
        }
    }
}
