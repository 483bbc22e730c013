using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>The folder, beside that of <c>PersistKeysToFileSystem</c>.</summary>
internal sealed partial class FolderTests : InstanceTest
{
    private static readonly DateTimeOffset Past = new(2020, 1, 1, 12, 0, 0, TimeSpan.FromHours(2));

    private static readonly Dictionary<string, Func<IHost, object?>> Operations = new()
    {
        ["ask whether keys can be deleted"] = host => host.Manager().CanDeleteKeys,
        ["make a key that expires before it begins"] = host => host.Manager().CreateNewKey(Past, Past.AddDays(-1)).ExpirationDate,
        ["revoke a key"] = host => Do(() => host.Manager().RevokeKey(host.Keys()[0], "größe <&>")),
        ["revoke an unknown key"] = host => Do(() => host.Manager().RevokeKey(Guid.Empty)),
        ["revoke a key twice"] = host => Do(() => host.Manager().RevokeKey(Guid.Empty), times: 2),
        ["revoke all keys twice"] = host => Do(() => host.Manager().RevokeAllKeys(Past), times: 2),
        ["revoke for a reason that XML cannot hold"] = host => Do(() => host.Manager().RevokeAllKeys(Past, "\0")),
        ["delete no key"] = host => host.Manager().DeleteKeys(_ => false),
        ["delete all keys"] = host => host.Manager().DeleteKeys(_ => true),
        ["delete with a function that throws"] = host => host.Manager().DeleteKeys(_ => throw new FormatException()),
        ["delete with no function"] = host => host.Store().DeleteElements(null!),
        ["delete needless revocations"] = host =>
        {
            host.Manager().RevokeKey(Guid.Empty);
            host.Manager().RevokeAllKeys(Past);
            host.Manager().RevokeAllKeys(Past.AddTicks(10));
            return host.Manager().DeleteKeys(_ => false);
        },
        ["store nothing"] = host => Do(() => host.Store().StoreElement(null!, "name")),
        ["store under an unsafe name"] = host => Do(() => host.Store().StoreElement(new XElement("note"), "../note")),
        ["store and delete another element"] = host =>
        {
            host.Store().StoreElement(new XElement("note", "text"), "note");
            return host.Store().DeleteElements(all => all.Single(each => each.Element.Name == "note").DeletionOrder = 1);
        },
    };

    private static IEnumerable<string> OperationNames => Operations.Keys;

    [GeneratedRegex("[0-9a-f]{8}-[0-9a-f-]{27}")]
    private static partial Regex Ids { get; }

    [Test]
    public async Task An_operation_ends_as_without_Gossip([ValueSource(nameof(OperationNames))] string operation)
    {
        IHost plain = await Hosts.StartAsync(services => services.AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(FolderOf("plain"))));
        IHost shared = await StartAsync("shared");

        Assert.That(Outcome(shared, "shared"), Is.EqualTo(Outcome(plain, "plain")));

        string[] Outcome(IHost host, string folder) =>
        [
            ResultOf(() => Operations[operation](host)),
            .. host.Manager().GetAllKeys().Select(key => $"revoked: {key.IsRevoked}").Order(),
            .. KeyFilesOf(folder).Where(file => !file.EndsWith(".deleted-v1", StringComparison.Ordinal))
                .Select(file => $"{Ids.Replace(Path.GetFileName(file), "id")} {(OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(file))}").Order(),
        ];
    }

    [Test]
    public async Task The_folder_is_logged_and_Git_ignores_all_that_is_stored_there()
    {
        IHost host = await StartAsync("a");
        Guid expired = host.MakeExpiredKey();
        host.Manager().RevokeKey(host.MakeKey());
        host.Manager().DeleteKeys(key => key.KeyId == expired);

        string[] patterns = [.. (await File.ReadAllLinesAsync(Path.Combine(FolderOf("a"), ".gitignore"))).Where(line => line.StartsWith('/')).Select(line => line[1..])];

        Assert.That(patterns.SelectMany(pattern => Directory.GetFiles(FolderOf("a"), pattern)), Is.EquivalentTo(Directory.GetFiles(FolderOf("a"))));
        Assert.That(Hosts.Log.Entries.Select(entry => entry.Text), Has.One.StartsWith($"The data protection keys are kept in {FolderOf("a")}."));
    }

    [Test]
    public async Task An_ignore_file_of_the_application_stays_as_it_is()
    {
        string file = Path.Combine(Directory.CreateDirectory(FolderOf("a")).FullName, ".gitignore");
        await File.WriteAllTextAsync(file, "*.log");

        await StartAsync("a");

        Assert.That(await File.ReadAllTextAsync(file), Is.EqualTo("*.log"));
    }

    [Test]
    public async Task An_instance_with_a_damaged_file_does_not_start()
    {
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(FolderOf("a")).FullName, "key.xml"), "<key");

        await Assert.ThatAsync(() => StartAsync("a"), Throws.InvalidOperationException.With.Message.Contains(FolderOf("a")).And.Message.Contains("damaged"));
    }

    [Test]
    [NonParallelizable]
    [Platform(Exclude = "Win", Reason = "TMPDIR names the temporary folder on Unix")]
    public async Task Keys_are_made_and_received_without_a_writable_temporary_folder()
    {
        string? former = Environment.GetEnvironmentVariable("TMPDIR");
        Environment.SetEnvironmentVariable("TMPDIR", "/dev/null");
        try
        {
            Assert.That(Path.GetTempFileName, Throws.InstanceOf<IOException>());
            (IHost first, IHost second) = (await StartAsync("a"), await StartAsync("b"));

            Assert.That(second.Read(first.Protect("Ada")), Is.EqualTo("Ada"));
            Assert.That(Directory.GetFiles(FolderOf("b"), "*.xml"), Has.Length.EqualTo(1));
        }
        finally
        {
            Environment.SetEnvironmentVariable("TMPDIR", former);
        }
    }

    private static string Do(Action action, int times = 1)
    {
        for (int i = 0; i < times; i++)
        {
            action();
        }

        return "done";
    }

    private static string ResultOf(Func<object?> operation)
    {
        try
        {
            return $"{operation()}";
        }
        catch (Exception exception)
        {
            return exception.GetType().Name;
        }
    }
}
