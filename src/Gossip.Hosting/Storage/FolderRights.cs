namespace Gossip.Hosting.Storage;

/// <summary>Explains why a folder is refused. The system's message names neither the user nor a cure.</summary>
internal static class FolderRights
{
    private const string StatusFile = "/proc/self/status";

    /// <summary>Returns the same refusal, with the <see cref="Advice"/> in its message.</summary>
    public static UnauthorizedAccessException Explain(UnauthorizedAccessException refusal, string folder) => new($"{refusal.Message} {Advice(folder)}", refusal);

    /// <summary>Returns sentences that name the user of this process, and the command that gives it a folder.</summary>
    public static string Advice(string folder)
    {
        if (OperatingSystem.IsWindows())
        {
            return AdviceForWindows(folder, Environment.UserDomainName, Environment.UserName, Environment.MachineName);
        }

        (string name, string? id) = (Environment.UserName, FindUserId());
        return $"The process runs as the user '{(name.Length > 0 ? name : id)}'. Create the folder as root, and give it to that user: `chown -R {id ?? name} '{folder}'`. "
            + "In Kubernetes, set fsGroup instead.";
    }

    /// <summary>An application pool or a service has a virtual account. Other machines see it as the account of its machine.</summary>
    public static string AdviceForWindows(string folder, string domain, string user, string machine)
    {
        string account = $@"{domain}\{user}";
        bool isVirtual = domain.ToUpperInvariant() is "IIS APPPOOL" or "NT SERVICE";
        if (isVirtual && IsShare(folder))
        {
            return $"The process runs as the user '{account}', which a share sees as the machine's account. Let that account write to the "
                + $"share and to its folder, with the name of your domain: {Grant($@"DOMAIN\{machine}$")}. "
                + "Without a domain, run the process as a user that the share knows.";
        }

        return $"The process runs as the user '{account}'. Let it write there: {Grant(account)}.";

        string Grant(string writer) => $"`icacls \"{folder}\" /grant \"{writer}:(OI)(CI)M\"`";
    }

    private static bool IsShare(string folder) =>
        folder is ['\\', '\\', not ('?' or '.'), ..] || folder.StartsWith(@"\\?\UNC\", StringComparison.OrdinalIgnoreCase);

    /// <summary>The user of a container may have no name, and its name means nothing outside.</summary>
    private static string? FindUserId() => File.Exists(StatusFile)
        ? File.ReadLines(StatusFile).Select(line => line.Split('\t') is ["Uid:", _, var effective, ..] ? effective : null).FirstOrDefault(id => id is not null)
        : null;
}
