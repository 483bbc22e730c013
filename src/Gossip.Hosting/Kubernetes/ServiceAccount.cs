using System.Globalization;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Hosting.Kubernetes;

/// <summary>What Kubernetes gives a pod to reach its API server. The kubelet replaces the files while the pod runs.</summary>
/// <param name="Host">The server's address or name.</param>
/// <param name="Port">Its port.</param>
/// <param name="Folder">Has the token, the certificates of the cluster's CA, and the pod's namespace.</param>
internal sealed record ServiceAccount(string? Host, string? Port, string Folder)
{
    private const string HostVariable = "KUBERNETES_SERVICE_HOST", PortVariable = "KUBERNETES_SERVICE_PORT";
    private const string TokenFile = "token", AuthorityFile = "ca.crt", NamespaceFile = "namespace";

    public Uri Server => new UriBuilder(Uri.UriSchemeHttps, Host, int.Parse(Port!, CultureInfo.InvariantCulture)).Uri;

    /// <summary>Returns the account of this pod. Tests put their own into the services.</summary>
    public static ServiceAccount Of(IServiceProvider services) => services.GetService<ServiceAccount>() ?? new ServiceAccount(
        Environment.GetEnvironmentVariable(HostVariable),
        Environment.GetEnvironmentVariable(PortVariable),
        "/var/run/secrets/kubernetes.io/serviceaccount");

    /// <summary>Says why the account cannot be used, and the fix; <see langword="null"/> if it can.</summary>
    public string? FindFault()
    {
        if (string.IsNullOrEmpty(Host))
        {
            return $"this process does not run in a pod: {HostVariable} is not set. Set Registry only in the pod's manifest, "
                + "or use 'database' or a shared folder here";
        }

        if (Uri.CheckHostName(Host) == UriHostNameType.Unknown || !ushort.TryParse(Port, CultureInfo.InvariantCulture, out _))
        {
            return $"{HostVariable} is '{Host}' and {PortVariable} is '{Port}', which is no address. Let Kubernetes set both";
        }

        string[] files = [TokenFile, AuthorityFile, NamespaceFile];
        return files.Select(file => Path.Combine(Folder, file)).FirstOrDefault(path => !File.Exists(path)) is { } missing
            ? $"the pod has no service account: {missing} is missing. Set automountServiceAccountToken to true in the pod's spec"
            : null;
    }

    public string ReadToken() => Read(TokenFile);

    public string ReadAuthorities() => Read(AuthorityFile);

    public string ReadNamespace() => Read(NamespaceFile);

    private string Read(string file) => File.ReadAllText(Path.Combine(Folder, file)).Trim();
}
