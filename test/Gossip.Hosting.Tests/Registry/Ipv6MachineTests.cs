using System.Net;
using Gossip.Hosting.Registry;

namespace Gossip.Hosting.Tests.Registry;

/// <summary>Where a node with a registry listens.</summary>
public sealed class Ipv6MachineTests
{
    [TestCase("127.0.0.1 ::1 fe80::1 2001:db8::1", "[2001:db8::1]:7946 0.0.0.0:7946")]
    [TestCase("169.254.172.2 2001:db8::1 fd00::1", "[fd00::1]:7946 0.0.0.0:7946")]
    [TestCase("fd00::1 10.0.0.1", "0.0.0.0:7946")]
    [TestCase("127.0.0.1 fe80::1", "0.0.0.0:7946")]
    public void A_machine_without_IPv4_gets_one_IPv6_address_and_a_private_one_first(string machine, string endPoints)
    {
        var options = new GossipOptions();

        Ipv6Machine.Listen(options, () => machine.Split(' ').Select(IPAddress.Parse));

        Assert.That(string.Join(' ', options.BindEndPoints), Is.EqualTo(endPoints));
    }

    [Test]
    public void What_the_application_says_about_addresses_stays()
    {
        GossipOptions[] all =
        [
            new() { BindEndPoints = [new(IPAddress.Loopback, 7946)] },
            new() { AdvertiseEndPoint = IPEndPoint.Parse("10.0.0.1:7946") },
            new() { AddressFamilyPreference = AddressFamilyPreference.IPv4Only },
            new() { Seeds = ["shop.internal"] },
        ];

        Array.ForEach(all, options => Ipv6Machine.Listen(options, () => [IPAddress.Parse("fd00::1")]));

        Assert.That(all.Select(options => options.BindEndPoints.Count), Is.All.EqualTo(1));
    }
}
