using Gossip.Wire;

namespace Gossip.Views;

/// <summary>What another node has answered when this one compared their views.</summary>
/// <param name="View">This node's view when it asked.</param>
/// <param name="Digest">The digest of the other node's whole view. memberlist, and versions before 0.5, send none.</param>
/// <param name="Masked">Its digest without the news under way. Version 0.5 sends none.</param>
internal sealed record ViewComparison(MemberSnapshot View, uint? Digest, MaskedDigest? Masked)
{
    /// <summary>
    /// Returns by how much the two views differ in the members that were compared; 0 if they agree, or were not compared.
    /// </summary>
    public uint FindDifference() =>
        Digest is null or ViewDifferences.Collecting ? 0 : unchecked(DigestOf(View) - (Masked?.Digest ?? Digest.Value));

    /// <summary>Whether a later view differs from <see cref="View"/> in the members that were compared.</summary>
    public bool HasChanged(MemberSnapshot later) => DigestOf(later) != DigestOf(View);

    private uint DigestOf(MemberSnapshot view) => (Masked?.Mask ?? new MemberMask(salt: 0)).DigestOfRest(view);
}
