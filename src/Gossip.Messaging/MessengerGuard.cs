using System.Text;

namespace Gossip.Messaging;

/// <summary>The checks that the parts of a messenger share.</summary>
internal static class MessengerGuard
{
    /// <summary>In bytes as UTF-8.</summary>
    private const int MaximumNameLength = Messenger.MaximumNameLength;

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

    public static void ThrowIfStopped(bool hasStopped) => ObjectDisposedException.ThrowIf(hasStopped, typeof(Messenger));
}
