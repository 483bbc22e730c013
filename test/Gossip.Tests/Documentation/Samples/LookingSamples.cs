using Gossip.Security;

namespace Gossip.Tests.Documentation.Samples;

/// <summary>The sample of docs/operations/looking-into-a-cluster.md.</summary>
internal static class LookingSamples
{
    public static async Task<IReadOnlyList<string>> ListAsync(string address, Keyring? keyring, CancellationToken cancellationToken)
    {
        var lines = new List<string>();

        #region looking into a cluster
        var reader = new ClusterReader(new ClusterReaderOptions { Keyring = keyring });
        foreach (Member member in await reader.ReadAsync(address, cancellationToken))
        {
            lines.Add($"{member.Name} {member.EndPoint} {member.State}");
        }
        #endregion

        return lines;
    }
}
