using Gossip.Wire;

namespace Gossip;

/// <content>The tags and the metadata of this node.</content>
public sealed partial class Cluster
{
    /// <summary>
    /// Replaces this node's metadata and leaves its tags. The other members see the node as updated. <see cref="ChangeMetadataAsync"/>
    /// changes a part of the metadata.
    /// </summary>
    /// <param name="metadata">0 to 512 bytes, less the bytes of the tags; copied.</param>
    /// <param name="cancellationToken">
    /// Stops waiting for the update to be sent; the change is still made. It does not end the wait for an earlier change.
    /// </param>
    /// <returns>
    /// A task that completes when the update has been sent to at least one member, if there are any. If
    /// <see cref="GossipOptions.GossipInterval"/> is zero, it does not wait for that, and a later probe carries the update.
    /// </returns>
    /// <exception cref="ArgumentOutOfRangeException">The tags and the metadata together are longer than 512 bytes.</exception>
    /// <exception cref="InvalidOperationException">This node has left.</exception>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    /// <exception cref="ObjectDisposedException">The node has shut down.</exception>
    public Task UpdateMetadataAsync(ReadOnlyMemory<byte> metadata, CancellationToken cancellationToken = default)
    {
        ThrowIfTooLong(metadata.Length, nameof(metadata));
        byte[] copy = metadata.ToArray();
        return UpdateMetadataCoreAsync(before => TaggedMetadata.WithMetadata(before, copy), cancellationToken);
    }

    /// <summary>
    /// Changes a part of this node's metadata and leaves the rest, and its tags. Concurrent changes do not undo each other, so several
    /// parts of an application can each keep their own data.
    /// </summary>
    /// <param name="change">
    /// Returns the new metadata, 0 to 512 bytes less the bytes of the tags, for the current one. Called once, after all earlier
    /// updates. Later ones wait for it, so it must not wait for one of them.
    /// </param>
    /// <param name="cancellationToken">
    /// Stops waiting for the update to be sent; the change is still made. It does not end the wait for an earlier change.
    /// </param>
    /// <inheritdoc cref="UpdateMetadataAsync" path="/returns|/exception"/>
    public Task ChangeMetadataAsync(Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        return UpdateMetadataCoreAsync(
            before => TaggedMetadata.WithMetadata(before, change(before.AsMemory(TaggedMetadata.TagsLength(before))).Span), cancellationToken);
    }

    /// <summary>
    /// Changes this node's tags and leaves its metadata. The other members see the node as updated. Concurrent changes do not undo each
    /// other.
    /// </summary>
    /// <param name="change">
    /// Changes a copy of the current tags: <c>tags => tags["role"] = "web"</c>. Called once, after all earlier updates. Later ones
    /// wait for it, so it must not wait for one of them.
    /// </param>
    /// <param name="cancellationToken">
    /// Stops waiting for the update to be sent; the change is still made. It does not end the wait for an earlier change.
    /// </param>
    /// <inheritdoc cref="UpdateMetadataAsync" path="/returns|/exception"/>
    public Task ChangeTagsAsync(Action<IDictionary<string, string>> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        return UpdateMetadataCoreAsync(
            before =>
            {
                Dictionary<string, string> tags = TaggedMetadata.ReadTags(before);
                change(tags);
                return TaggedMetadata.WithTags(before, tags);
            },
            cancellationToken);
    }

    private static void ThrowIfTooLong(int length, string parameter)
    {
        if (length > WireLimits.MaximumMetadataLength)
        {
            throw new ArgumentOutOfRangeException(parameter, length, $"Tags and metadata together may have at most {WireLimits.MaximumMetadataLength} bytes.");
        }
    }

    private Task<bool> UpdateMetadataCoreAsync(Func<byte[], byte[]> change, CancellationToken cancellationToken)
    {
        return RunAsync(stopping => _node.UpdateMetadataAsync(ChangeChecked, stopping), cancellationToken);

        byte[] ChangeChecked(byte[] before)
        {
            byte[] after = change(before);
            ThrowIfTooLong(after.Length, nameof(change));
            return after;
        }
    }
}
