using System.IO.Hashing;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Text;
using System.Text.Json;

namespace Gossip.AspNetCore.CachedValues;

/// <summary>
/// The files of <c>dotnet publish</c> that make a build: assemblies, also those of translations, platforms and plug-ins in subfolders,
/// native libraries, views that are compiled at run time, and the list of static assets. Any other file may be a setting, or written by
/// the application.
/// </summary>
internal static class BuildFiles
{
    /// <summary>A subfolder with more entries holds data, such as uploads. Searching it would slow down the start.</summary>
    private const int MostEntriesOfSubfolder = 5000;

    /// <summary>In bytes. Linkers put a hash or the time of a native library into its header.</summary>
    private const int NativeHeaderLength = 64 << 10;

    private static readonly EnumerationOptions Subfolders =
        new() { AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };

    private static readonly EnumerationOptions Recursive =
        new() { AttributesToSkip = Subfolders.AttributesToSkip, RecurseSubdirectories = true };

    /// <returns>The relative paths of the files that may belong to the build, in the same order and form on every machine.</returns>
    public static IEnumerable<string> List(string folder) => Directory.EnumerateFiles(folder)
        .Concat(Directory.EnumerateDirectories(folder, "*", Subfolders).SelectMany(ListSubfolder))
        .Select(path => Path.GetRelativePath(folder, path).Replace(Path.DirectorySeparatorChar, '/'))
        .Order(StringComparer.Ordinal);

    /// <returns>What tells the versions of a file apart; <see langword="null"/> if it is no part of a build.</returns>
    public static byte[]? Identify(string path)
    {
        if (path.EndsWith(".staticwebassets.endpoints.json", StringComparison.OrdinalIgnoreCase))
        {
            return ReadAssets(path);
        }

        return Path.GetExtension(path).ToUpperInvariant() switch
        {
            ".DLL" => ReadModuleId(path) ?? ReadNativeHeader(path),
            ".SO" or ".DYLIB" => ReadNativeHeader(path),
            ".CSHTML" => XxHash128.Hash(File.ReadAllBytes(path)),
            _ => null,
        };
    }

    public static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    private static IEnumerable<string> ListSubfolder(string path)
    {
        FileSystemInfo[] entries = [.. new DirectoryInfo(path).EnumerateFileSystemInfos("*", Recursive).Take(MostEntriesOfSubfolder + 1)];
        return entries.Length > MostEntriesOfSubfolder ? [] : entries.OfType<FileInfo>().Select(file => file.FullName);
    }

    /// <returns>The id that the compiler gives each version of an assembly; <see langword="null"/> for any other file.</returns>
    private static byte[]? ReadModuleId(string path)
    {
        try
        {
            using FileStream file = Open(path);
            using var image = new PEReader(file);
            MetadataReader? metadata = image.HasMetadata ? image.GetMetadataReader() : null;
            return metadata?.GetGuid(metadata.GetModuleDefinition().Mvid).ToByteArray();
        }
        catch (BadImageFormatException)
        {
            return null;
        }
    }

    /// <summary>
    /// The libraries of all platforms together can have hundreds of megabytes, so this reads only the length and the beginning.
    /// </summary>
    private static byte[]? ReadNativeHeader(string path)
    {
        using FileStream file = Open(path);
        byte[] header = new byte[Math.Min(file.Length, NativeHeaderLength)];
        file.ReadExactly(header);
        bool isLibrary = header
            is [(byte)'M', (byte)'Z', ..] // Windows
            or [0x7F, (byte)'E', (byte)'L', (byte)'F', ..] // Linux
            or [0xCF, 0xFA, 0xED, 0xFE, ..] // macOS
            or [0xCA, 0xFE, 0xBA, 0xBE, ..]; // macOS, for several processors
        return isLibrary ? XxHash128.Hash(header, seed: file.Length) : null;
    }

    /// <summary>Rendered HTML links to assets by the hashes of their content. The times in the list differ with each publishing.</summary>
    private static byte[]? ReadAssets(string path)
    {
        var hash = new XxHash128();
        var reader = new Utf8JsonReader(File.ReadAllBytes(path).AsSpan().TrimStart(Encoding.UTF8.Preamble));
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.String && reader.ValueSpan.StartsWith("sha256-"u8))
                {
                    hash.Append(reader.ValueSpan);
                }
                else if (reader.TokenType == JsonTokenType.PropertyName && reader.ValueTextEquals("Route"u8))
                {
                    reader.Read();
                    hash.Append(reader.ValueSpan);
                }
            }
        }
        catch (JsonException)
        {
            return null; // the framework cannot serve assets from it either
        }

        return hash.GetCurrentHash();
    }
}
