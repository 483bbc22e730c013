using Gossip.Caching.Distributed.Migration;

namespace Gossip.Caching.Tests.Distributed.Migration;

/// <summary>What an instance without the store remembers of its writes, and how it hands them over.</summary>
internal sealed class LoneWriteLogTests
{
    private readonly LoneWriteLog _log = new(cacheMemory: 16 << 20, TimeProvider.System);

    [Test]
    public void A_batch_is_offered_again_until_it_has_been_handled()
    {
        _log.Add("cart", tagTime: 0);
        LoneWriteBatch first = _log.Take(Guid.Empty);

        Assert.That(KeysOf(_log.Take(Guid.Empty)), Is.EqualTo(["cart"]));
        Assert.That(_log.Take(first.Id).IsEmpty, Is.True);
        Assert.That(_log.Take(Guid.Empty).IsEmpty, Is.True);
    }

    [Test]
    public void A_key_that_is_written_again_meanwhile_is_in_the_next_batch()
    {
        _log.Add("cart", tagTime: 0);
        LoneWriteBatch first = _log.Take(Guid.Empty);
        _log.Add("cart", tagTime: 0);

        Assert.That(KeysOf(_log.Take(first.Id)), Is.EqualTo(["cart"]));
    }

    [Test]
    public void Each_of_many_keys_is_in_one_batch()
    {
        string[] keys = [.. Enumerable.Range(0, 2500).Select(number => $"cart {number}")];
        Array.ForEach([.. keys, .. keys], key => _log.Add(key, tagTime: 0));

        List<string> taken = [];
        for (LoneWriteBatch batch = _log.Take(Guid.Empty); !batch.IsEmpty; batch = _log.Take(batch.Id))
        {
            taken.AddRange(KeysOf(batch));
        }

        Assert.That(taken.Order(), Is.EqualTo(keys.Order()));
    }

    [Test]
    public void A_full_log_says_once_that_it_has_forgotten_keys()
    {
        _log.Add("cart", tagTime: 0);
        _log.Add(new string('x', 1 << 20), tagTime: 0);

        LoneWriteBatch batch = _log.Take(Guid.Empty);

        Assert.That(KeysOf(batch), Is.EqualTo(["cart"]));
        Assert.That(batch.Forgotten, Is.Not.Null);
        Assert.That(_log.Take(batch.Id).IsEmpty, Is.True);
    }

    [Test]
    public void A_batch_keeps_any_key_on_the_wire()
    {
        LoneWrite[] writes = [new("half \uD800", TimeSpan.FromSeconds(3), TagTime: 7), new("", TimeSpan.Zero, TagTime: 0)];
        var batch = new LoneWriteBatch(Guid.NewGuid(), writes, Forgotten: TimeSpan.FromHours(1));

        var read = LoneWriteBatch.Read(batch.ToBytes());

        Assert.That((read.Id, read.Forgotten), Is.EqualTo((batch.Id, batch.Forgotten)));
        Assert.That(read.Writes, Is.EqualTo(writes));
    }

    [Test]
    public void A_batch_that_is_cut_short_is_refused([Values(3, 20, 26, 30, 40)] int length)
    {
        byte[] bytes = new LoneWriteBatch(Guid.NewGuid(), [new("cart", TimeSpan.Zero, TagTime: 0)], Forgotten: null).ToBytes();

        Assert.That(() => LoneWriteBatch.Read(bytes[..length]), Throws.TypeOf<EndOfStreamException>());
    }

    private static string[] KeysOf(LoneWriteBatch batch) => [.. batch.Writes.Select(write => write.Key)];
}
