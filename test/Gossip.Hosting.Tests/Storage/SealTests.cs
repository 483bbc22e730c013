using Gossip.Hosting.Storage;
using Gossip.Security;

namespace Gossip.Hosting.Tests.Storage;

/// <summary>What the encryption of stored data promises, for the first part of a file and for later ones.</summary>
public sealed class SealTests
{
    private const int HeadLength = 16 + 32;
    private const int PartLength = 16;
    private const int FrameLength = sizeof(int) + PartLength + 16;

    private static readonly Keyring Keys = new(Keyring.GenerateKey());

    /// <summary>Equal parts look the same only if both their key and their nonce are.</summary>
    [Test]
    public void No_key_is_used_twice_with_one_nonce()
    {
        byte[][] frames = [.. Frames(Write(parts: 300)), .. Frames(Write(parts: 300))];

        Assert.That(frames.Select(Convert.ToHexString).Distinct().Count(), Is.EqualTo(2 * 301));
    }

    [Test]
    public void Data_opens_only_with_its_key_and_for_its_purpose()
    {
        byte[] file = Write(parts: 1);

        Assert.That(Seal.Open(file, Keys, "carts").Content.ToArray(), Is.EqualTo(new byte[PartLength]));
        Assert.That(() => Seal.Open(file, Keys, "logins"), Throws.TypeOf<InvalidDataException>());
        Assert.That(() => Seal.Open(file, new Keyring(Keyring.GenerateKey()), "carts"), Throws.TypeOf<InvalidDataException>());
    }

    [Test]
    public void Data_is_written_with_the_primary_key_alone()
    {
        byte[] former = Keyring.GenerateKey();
        using var file = new MemoryStream();

        Seal.Write(file, [new byte[1]], new Keyring(Keys.GetPrimaryKey(), former), "carts");

        Assert.That(Seal.Open(file.ToArray(), Keys, "carts").HasPrimaryKey);
        Assert.That(() => Seal.Open(file.ToArray(), new Keyring(former), "carts"), Throws.TypeOf<InvalidDataException>());
    }

    [Test]
    public void Data_that_is_cut_off_or_changed_anywhere_does_not_open()
    {
        byte[] file = Write(parts: 3);
        for (int place = 0; place < file.Length; place++)
        {
            byte[] changed = [.. file];
            changed[place] ^= 1;

            Assert.That(() => Seal.Open(file[..place], Keys, "carts"), Throws.TypeOf<InvalidDataException>(), $"cut at {place}");
            Assert.That(() => Seal.Open(changed, Keys, "carts"), Throws.TypeOf<InvalidDataException>(), $"changed at {place}");
        }
    }

    [TestCase("0 1 2 3 end", true)]
    [TestCase("1 2 3 end", false)]
    [TestCase("0 1 2 end", false)]
    [TestCase("0 1 3 2 end", false)]
    [TestCase("0 1 2 3 3 end", false)]
    [TestCase("0 1 2 3 end end", false)]
    public void Parts_open_only_all_together_and_in_their_order(string order, bool opens)
    {
        byte[] file = Write(parts: 4);
        byte[][] frames = Frames(file);

        IEnumerable<byte> parts = order.Split(' ').SelectMany(part => part == "end" ? frames[^1] : frames[part[0] - '0']);
        byte[] arranged = [.. file[..HeadLength], .. parts];

        Assert.That(() => Seal.Open(arranged, Keys, "carts"), opens ? Throws.Nothing : Throws.TypeOf<InvalidDataException>());
    }

    /// <summary>Returns a file whose parts all have the same content.</summary>
    private static byte[] Write(int parts)
    {
        using var file = new MemoryStream();
        Seal.Write(file, Enumerable.Repeat<ReadOnlyMemory<byte>>(new byte[PartLength], parts), Keys, "carts");
        return file.ToArray();
    }

    private static byte[][] Frames(byte[] file) => [.. file[HeadLength..].Chunk(FrameLength)];
}
