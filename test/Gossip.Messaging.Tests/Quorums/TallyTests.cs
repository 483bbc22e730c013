using Gossip.Messaging.Quorums;

namespace Gossip.Messaging.Tests.Quorums;

public sealed class TallyTests
{
    [Test]
    public void A_drain_is_bit_62_of_the_birth_as_earlier_releases_send_it()
    {
        Birth draining = Birth.At(new DateTimeOffset(5, TimeSpan.Zero)).WithDrain();

        Assert.That((draining.Encoded, draining.IsDraining), Is.EqualTo((0x4000_0000_0000_0005, true)));
        Assert.That((draining.WithoutDrain().Encoded, draining.WithoutDrain().IsDraining), Is.EqualTo((5L, false)));
    }

    [TestCase(6, 1, ExpectedResult = true)]
    [TestCase(4, 9, ExpectedResult = false)]
    [TestCase(5, 6, ExpectedResult = true)]
    [TestCase(5, 4, ExpectedResult = false)]
    public bool A_tie_goes_to_the_earlier_birth_and_then_to_the_lower_instance(int otherBirth, int otherInstance)
    {
        var tally = default(Tally);
        tally.AddSelf(new Seniority(new Birth(5), 5));
        tally.AddMissing(new Birth(otherBirth), (ulong)otherInstance);
        return tally.IsMajority;
    }
}
