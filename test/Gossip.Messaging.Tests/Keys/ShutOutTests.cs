using Gossip.Links;
using Gossip.Security;

namespace Gossip.Messaging.Tests.Keys;

/// <summary>
/// One of two linked members changes its key by hand. The other is shut out unless it has that key too. Either may have opened the link,
/// and the link may have renewed its keys before.
/// </summary>
[TestFixture(0, 0)]
[TestFixture(1, 0)]
[TestFixture(0, 1)]
[TestFixture(1, 2)]
public sealed class ShutOutTests(int changer, int earlierRenewals)
{
    private MessengerFixture _messengers = null!;

    private Messenger Changer => _messengers[changer];

    private Messenger Other => _messengers[1 - changer];

    [SetUp]
    public void Start()
    {
        _messengers = new MessengerFixture(2, configure: options => options with { Keyring = new Keyring(new byte[32]) });
        _messengers.Advance(1);
        for (int i = 0; i < earlierRenewals; i++)
        {
            ChangeKey(otherFollows: true);
            _messengers.Advance(5);
        }
    }

    [TearDown]
    public void Stop() => _messengers.Dispose();

    [Test]
    public void The_link_with_a_member_that_lacks_the_key_ends_in_three_and_a_half_seconds([Values] bool hasKey)
    {
        Link link = _messengers.LinkBetween(changer, 1 - changer)!;

        ChangeKey(otherFollows: hasKey);
        _messengers.Advance(3.5);

        Assert.That(link.Ended.IsCancellationRequested, Is.EqualTo(!hasKey));
        _messengers.Advance(30);
        Assert.That(Changer.LinkCount, Is.EqualTo(hasKey ? 1 : 0));
    }

    [Test]
    public void A_member_cannot_keep_its_link_by_not_answering()
    {
        Link link = _messengers.LinkBetween(changer, 1 - changer)!;
        _messengers.Cluster.Nodes[1 - changer].Pause();

        ChangeKey(otherFollows: false);
        _messengers.Advance(3.5);

        Assert.That(link.Ended.IsCancellationRequested);
    }

    [Test]
    public void No_reliable_message_passes_after_the_removal([Values] bool hasKey, [Values] bool changerSends)
    {
        Cluster sender = changerSends ? Changer.Cluster : Other.Cluster;
        Cluster receiver = changerSends ? Other.Cluster : Changer.Cluster;
        List<int> received = [];
        _ = _messengers.Cluster.Simulator.Start(async () =>
        {
            await foreach (UserMessage message in receiver.ReceiveAsync())
            {
                received.Add(message.Payload.Length);
            }
        });
        _messengers.Cluster.Run(() => sender.SendAsync(receiver.LocalMember, new byte[1], Delivery.Reliable));

        ChangeKey(otherFollows: hasKey);
        _messengers.Cluster.Run(() => Task.WhenAny(sender.SendAsync(receiver.LocalMember, new byte[2], Delivery.Reliable)));
        _messengers.Advance(1);

        Assert.That(received, Is.EqualTo(hasKey ? [1, 2] : new[] { 1 }));
    }

    [Test]
    public void A_rotation_passes_no_key_over_a_link_that_has_not_renewed([Values] bool hasKey, [Values] bool changerRotates)
    {
        byte[] next = Keyring.GenerateKey();
        Messenger rotator = changerRotates ? Changer : Other;
        Keyring receiver = KeysOf(changerRotates ? Other : Changer);
        bool hasArrived = false;
        receiver.Changed += (_, _) => hasArrived |= receiver.Contains(next);

        ChangeKey(otherFollows: hasKey);
        _messengers.Cluster.Run(() => rotator.RotateKeyAsync(next));

        Assert.That(hasArrived, Is.EqualTo(hasKey));
    }

    private static Keyring KeysOf(Messenger messenger) => messenger.Cluster.Context.Options.Keyring!;

    private void ChangeKey(bool otherFollows)
    {
        byte[] former = KeysOf(Changer).GetPrimaryKey();
        byte[] next = Keyring.GenerateKey();
        Keyring[] keyrings = otherFollows ? [KeysOf(Changer), KeysOf(Other)] : [KeysOf(Changer)];
        foreach (Keyring keyring in keyrings)
        {
            keyring.Add(next);
            keyring.Use(next);
            keyring.Remove(former);
        }
    }
}
