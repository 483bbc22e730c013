using System.Xml.Linq;
using Gossip.Hosting.Storage;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>The folder of <c>PersistKeysToFileSystem</c>, with an empty file for each deletion. The framework reads only <c>*.xml</c>.</summary>
internal class KeyFolder(DirectoryInfo directory, ILoggerFactory loggers) : FileSystemXmlRepository(directory, loggers.Guarded())
{
    /// <summary>Ends in the version of the format.</summary>
    private const string DeletionExtension = ".deleted-v1";

    /// <summary>An instance that cannot store keys must not start, or a deployment would replace the working ones.</summary>
    /// <exception cref="InvalidOperationException">The folder is not writable.</exception>
    public static KeyFolder Open(string folder, ILoggerFactory loggers)
    {
        try
        {
            var directory = new DirectoryInfo(folder);
            Disk.Local.CreateFolder(directory.FullName);
            File.Create(Path.Combine(directory.FullName, $"{Guid.NewGuid():N}.tmp"), bufferSize: 1, FileOptions.DeleteOnClose).Dispose();
            HideFromGit(directory);
            return new KeyFolder(directory, loggers);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            string cure = exception is UnauthorizedAccessException
                ? $"The process runs as the user '{Environment.UserName}'. Let that user write to the folder, with chown or icacls, or with fsGroup in Kubernetes."
                : "Choose a writable folder, or mount a volume there.";
            throw new InvalidOperationException($"PersistKeysToGossip cannot write to the folder '{Path.GetFullPath(folder)}'. {cure} {exception.Message}", exception);
        }
    }

    /// <summary>Writes within the folder. The framework begins in the system's temporary folder, which may be read-only.</summary>
    public override void StoreElement(XElement element, string friendlyName)
    {
        bool isSafe = !string.IsNullOrEmpty(friendlyName) && friendlyName.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');
        string unfinished = PathOf($"{Guid.NewGuid():N}.tmp");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        Disk.Local.CreateFolder(Directory.FullName);
        Directory.Refresh();
        try
        {
            using (var file = new FileStream(unfinished, options))
            {
                element.Save(file);
                Disk.Local.Flush(file);
            }

            File.Move(unfinished, PathOf($"{(isSafe ? friendlyName : Guid.NewGuid())}.xml"));
            Flush();
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    /// <summary>Stores an element that has arrived. Instances may have one folder, and then all store it.</summary>
    public void StoreUnlessPresent(KeyElement element)
    {
        try
        {
            StoreElement(element.Xml, element.Name);
        }
        catch (IOException) when (File.Exists(PathOf($"{element.Name}.xml")))
        {
            Flush(); // another instance was faster, or only the flush has failed
        }
    }

    /// <summary>Returns the subjects of all deletions.</summary>
    public string[] GetDeletions() =>
        [.. Directory.EnumerateFiles($"*{DeletionExtension}").Select(file => Path.GetFileNameWithoutExtension(file.Name)).Where(name => KeyElement.Subjects.IsMatch(name))];

    public void StoreDeletion(string subject)
    {
        File.WriteAllBytes(PathOf(subject + DeletionExtension), []);
        Flush();
    }

    /// <summary>Deletes files, keys first: a key must not outlast its revocation.</summary>
    /// <returns>Whether all are gone.</returns>
    public bool Delete(Func<XElement, bool> isChosen)
    {
        bool areGone = DeleteElements(files =>
        {
            foreach (IDeletableElement file in files.Where(file => isChosen(file.Element)))
            {
                file.DeletionOrder = file.Element.Name == "key" ? 1 : 2;
            }
        });
        Flush();
        return areGone;
    }

    /// <summary>Names only the files of keys, because the folder may hold others. A file that exists stays as it is.</summary>
    private static void HideFromGit(DirectoryInfo directory)
    {
        string path = Path.Combine(directory.FullName, ".gitignore");
        try
        {
            using var file = new StreamWriter(new FileStream(path, FileMode.CreateNew, FileAccess.Write));
            file.Write($"# Anyone with these keys can log in as any user.\n/key-*.xml\n/revocation-*.xml\n/*{DeletionExtension}\n/.gitignore\n");
        }
        catch (IOException) when (File.Exists(path))
        {
            return;
        }
    }

    private void Flush() => Disk.Local.FlushFolder(Directory.FullName);

    private string PathOf(string file) => Path.Combine(Directory.FullName, file);
}
