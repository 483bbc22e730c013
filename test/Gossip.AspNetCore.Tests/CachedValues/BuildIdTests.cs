using System.Text;
using Gossip.AspNetCore.CachedValues;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>What makes two deployments the same build.</summary>
public sealed class BuildIdTests
{
    [Test]
    public void A_copy_in_another_folder_with_other_settings_is_the_same_build()
    {
        string copy = Deploy(typeof(Cluster));
        File.WriteAllText(Path.Combine(copy, "appsettings.json"), "{}");
        File.WriteAllText(Path.Combine(copy, "native.dll"), "no assembly");
        File.WriteAllText(Path.Combine(copy, "empty.dll"), "");

        Assert.That(IdOf(copy), Is.EqualTo(IdOf(Deploy(typeof(Cluster)))));
    }

    [Test]
    public void A_change_in_a_referenced_assembly_is_another_build() =>
        Assert.That(IdOf(Deploy(typeof(Cluster))), Is.Not.EqualTo(IdOf(Deploy(typeof(BuildId)))));

    [Test]
    public void A_change_in_an_assembly_of_a_subfolder_is_another_build(
        [Values("de/Shop.resources.dll", "runtimes/linux/lib/net10.0/Driver.dll", "plugins/Tax/Tax.dll")] string path) =>
        Assert.That(IdWith(path, ContentOf(typeof(Cluster))), Is.Not.EqualTo(IdWith(path, ContentOf(typeof(BuildId)))));

    [TestCase("runtimes/linux-x64/native/libdriver.so", "\u007FELF 1", "\u007FELF 2")]
    [TestCase("driver.dll", "MZ 1", "MZ 2")]
    [TestCase("Pages/Index.cshtml", "old", "new")]
    [TestCase("Shop.staticwebassets.endpoints.json", """{"Route":"site.a1.css"}""", """{"Route":"site.b2.css"}""")]
    [TestCase("Shop.staticwebassets.endpoints.json", """{"Value":"sha256-a1"}""", """{"Value":"sha256-b2"}""")]
    public void A_change_in_a_native_library_a_view_or_an_asset_is_another_build(string path, string before, string after) =>
        Assert.That(IdWith(path, Encoding.UTF8.GetBytes(before)), Is.Not.EqualTo(IdWith(path, Encoding.UTF8.GetBytes(after))));

    [TestCase("wwwroot/uploads/photo.jpg", "1", "2")]
    [TestCase("Shop.staticwebassets.endpoints.json", """{"Route":"a.css","Value":"Monday"}""", """{"Route":"a.css","Value":"Friday"}""")]
    public void An_upload_or_the_time_of_publishing_is_no_other_build(string path, string before, string after) =>
        Assert.That(IdWith(path, Encoding.UTF8.GetBytes(before)), Is.EqualTo(IdWith(path, Encoding.UTF8.GetBytes(after))));

    [Test]
    public void A_single_file_is_identified_by_all_of_its_content()
    {
        Guid first = Read(last: 1);

        Assert.That(first, Is.EqualTo(Read(last: 1)).And.Not.EqualTo(Read(last: 2)));

        static Guid Read(byte last)
        {
            string folder = TemporaryFolder.Create("build"), program = Path.Combine(folder, "Shop");
            File.WriteAllBytes(program, [.. new byte[200_000], last]);
            return BuildId.Read(folder, program).Value;
        }
    }

    [Test]
    public void A_folder_without_code_identifies_no_build() =>
        Assert.That(() => BuildId.Read(TemporaryFolder.Create("build"), singleFile: null), Throws.InstanceOf<IOException>());

    private static Guid IdOf(string folder) => BuildId.Read(folder, singleFile: null).Value;

    private static byte[] ContentOf(Type type) => File.ReadAllBytes(type.Assembly.Location);

    private static Guid IdWith(string path, byte[] content)
    {
        string folder = Deploy(typeof(Cluster));
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(folder, path))!);
        File.WriteAllBytes(Path.Combine(folder, path), content);
        return IdOf(folder);
    }

    private static string Deploy(Type referenced)
    {
        string folder = TemporaryFolder.Create("build");
        File.Copy(typeof(BuildIdTests).Assembly.Location, Path.Combine(folder, "Shop.dll"));
        File.Copy(referenced.Assembly.Location, Path.Combine(folder, "Models.dll"));
        return folder;
    }
}
