using System.Security.Cryptography;
using System.Text;
using Gossip.Security;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Gossip.AspNetCore.Settings;

/// <summary>
/// The folder of an application's secrets on this machine, created at its first use. By default it is inside the framework's key folder, so a volume
/// that kept the keys before still does. Its name keeps content roots and environments apart.
/// </summary>
internal sealed class LocalFolder(Application application) : IDisposable
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly Lazy<(string Path, bool IsTemporary)> _folder = new(() => Choose(application));

    public string FullName => _folder.Value.Path;

    /// <summary>Where it is if it lasts, without creating it; otherwise empty.</summary>
    public string PlannedName => LastingPathOf(application) ?? "";

    /// <summary>Whether it ends with this instance.</summary>
    public bool IsTemporary => _folder.Value.IsTemporary;

    /// <summary>Where instances find each other in Development.</summary>
    public string Registry => Path.Combine(FullName, "instances");

    /// <summary>Returns the key of the cluster in Development.</summary>
    public byte[] ReadOrCreateKey()
    {
        string folder = Path.Combine(FullName, "cluster");
        try
        {
            if (!Directory.Exists(folder))
            {
                CreateKey(folder);
            }

            return Keyring.ParseKey(File.ReadAllText(Path.Combine(folder, "key")));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new InvalidOperationException(
                $"The key for Development in '{folder}' cannot be read. Stop all instances and delete that folder. {exception.Message}", exception);
        }
    }

    public void Dispose()
    {
        if (_folder is { IsValueCreated: true, Value: (string path, IsTemporary: true) } && Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <summary>Of instances that start together, one succeeds in renaming its folder. A renamed file could replace another.</summary>
    private static void CreateKey(string folder)
    {
        string unfinished = Create($"{folder}-{Guid.NewGuid():N}.tmp");
        File.WriteAllText(Path.Combine(unfinished, ".gitignore"), "*\n");
        File.WriteAllText(Path.Combine(unfinished, "key"), Convert.ToBase64String(Keyring.GenerateKey()));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Path.Combine(unfinished, "key"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        try
        {
            Directory.Move(unfinished, folder);
        }
        catch (IOException) when (Directory.Exists(folder))
        {
            Directory.Delete(unfinished, recursive: true);
        }
    }

    private static (string Path, bool IsTemporary) Choose(Application application)
    {
        bool isSet = !string.IsNullOrWhiteSpace(application.Options.KeyFolder);
        try
        {
            return LastingPathOf(application) is { } path && (isSet ? Create(path) : TryCreate(path)) is { } lasting
                ? (lasting, false)
                : (Directory.CreateTempSubdirectory("gossip-").FullName, true);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new InvalidOperationException(
                $"Gossip cannot write its keys to {(isSet ? $"'{application.Options.KeyFolder}'" : "the user's folder or a temporary one")}. Set Gossip:KeyFolder to a "
                + $"writable folder, or mount a volume there. {exception.Message}",
                exception);
        }
    }

    private static string? LastingPathOf(Application application)
    {
        if (!string.IsNullOrWhiteSpace(application.Options.KeyFolder))
        {
            string folder = application.Options.KeyFolder;
            return Path.GetFullPath(
                folder is "~" or ['~', '/' or '\\', ..] ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify) + folder[1..] : folder,
                application.Environment.ContentRootPath);
        }

        // App Service keeps only its home folder.
        string? framework = application.Place == Place.Test ? null
            : application.Configuration["WEBSITE_INSTANCE_ID"] is { Length: > 0 } && application.Configuration["HOME"] is { Length: > 0 } home
            ? Path.Combine(home, "ASP.NET", "DataProtection-Keys")
            : FileSystemXmlRepository.DefaultKeyStorageDirectory?.FullName;
        return framework is null ? null : Path.Combine(framework, NameOf(application));
    }

    private static string? TryCreate(string path)
    {
        try
        {
            return Create(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null; // the message at the start says that the keys are in a temporary folder
        }
    }

    private static string NameOf(Application application)
    {
        string name = application.Environment.ApplicationName;
        string root = Path.TrimEndingDirectorySeparator(application.Environment.ContentRootPath);
        string identity = $"{name}\n{application.Environment.EnvironmentName.ToUpperInvariant()}\n{(OperatingSystem.IsWindows() ? root.ToUpperInvariant() : root)}";
        return $"gossip-{string.Concat(name.Where(char.IsAsciiLetterOrDigit).Take(40))}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(identity)), 0, 6)}";
    }

    /// <summary>Creates a folder that only this user can open, unless it exists, and checks that it is writable.</summary>
    private static string Create(string path)
    {
        _ = OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, OwnerOnly);
        File.Create(Path.Combine(path, $"{Guid.NewGuid():N}.tmp"), bufferSize: 1, FileOptions.DeleteOnClose).Dispose();
        return path;
    }
}
