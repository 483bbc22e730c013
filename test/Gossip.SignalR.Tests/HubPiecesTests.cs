using Gossip.SignalR.Servers;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.SignalR.Tests;

/// <summary>Long notices, in pieces.</summary>
internal sealed class HubPiecesTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly HubPieces _reader;

    public HubPiecesTests() => _reader = new HubPieces(_time);

    [Test]
    public void Pieces_of_two_servers_and_short_notices_between_them_stay_apart()
    {
        (ReadOnlyMemory<byte>[] one, ReadOnlyMemory<byte>[] other) = (Divide(1, 'a'), Divide(1, 'b'));
        ReadOnlyMemory<byte> between = new HubNotice.GroupChange("request", true, "client", "c").ToBytes();
        Assert.That(
            Read(("one", one[0]), ("other", other[0]), ("one", between), ("other", other[1]), ("one", one[1]), ("one", one[2]), ("other", other[2])),
            Is.EqualTo([('c', 1), ('a', 2_500_000), ('b', 2_500_000)]));
    }

    [Test]
    public void A_notice_that_lacks_a_piece_is_dropped_and_the_next_one_arrives([Range(0, 2)] int missing)
    {
        IEnumerable<ReadOnlyMemory<byte>> pieces = Divide(1, 'a').Where((_, index) => index != missing).Concat(Divide(2, 'b'));
        Assert.That(Read([.. pieces.Select(piece => ("one", piece))]), Is.EqualTo([('b', 2_500_000)]));
    }

    [Test]
    public void The_beginning_of_one_notice_is_not_joined_with_the_end_of_the_next()
    {
        ReadOnlyMemory<byte>[] next = Divide(2, 'b');
        Assert.That(Read(("one", Divide(1, 'a')[0]), ("one", next[1]), ("one", next[2])), Is.Empty);
    }

    [Test]
    public void Pieces_are_forgotten_when_their_server_falls_silent()
    {
        ReadOnlyMemory<byte>[] pieces = Divide(1, 'a');
        Read(("one", pieces[0]), ("one", pieces[1]));
        _time.Advance(TimeSpan.FromSeconds(31));
        Assert.That(Read(("other", pieces[0]), ("one", pieces[2])), Is.Empty);
    }

    [TestCase(0, int.MaxValue)]
    [TestCase(0, -1)]
    [TestCase(int.MaxValue, 100)]
    public void A_piece_with_impossible_numbers_is_refused(int offset, int length) =>
        Assert.That(() => Read(("one", new HubNotice.Piece(1, offset, length, new byte[10]).ToBytes())), Throws.TypeOf<InvalidDataException>());

    /// <summary>The three pieces of a notice that names a very long group.</summary>
    private static ReadOnlyMemory<byte>[] Divide(long number, char letter) =>
        [.. HubPieces.Divide(number, new HubNotice.GroupChange("request", true, "client", new string(letter, 2_500_000)).ToBytes()).Select(piece => piece.ToBytes())];

    /// <summary>The letter and the length of the group in each notice that is complete.</summary>
    private List<(char, int)> Read(params (string Sender, ReadOnlyMemory<byte> Bytes)[] messages) =>
    [
        .. messages.Select(message => _reader.Read(message.Sender, message.Bytes))
            .OfType<HubNotice.GroupChange>()
            .Select(change => (change.Group[0], change.Group.AsSpan().Count(change.Group[0]))),
    ];
}
