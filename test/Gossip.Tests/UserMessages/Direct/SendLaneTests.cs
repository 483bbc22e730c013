using Gossip.UserMessages.Direct;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.UserMessages.Direct;

/// <summary>What a lane admits, when calls always wait and the receiver accepts each message equally quickly.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
internal sealed class SendLaneTests
{
    private readonly ExtraConnections _extra = new();

    [TestCase(1000, LaneWidth.Least + ExtraConnections.Most)]
    [TestCase(32 << 10, 64)]
    [TestCase((32 << 10) + 1, 63)]
    [TestCase(200_000, LaneWidth.Least)]
    [TestCase(1 << 20, 4)]
    public void A_lane_widens_beyond_its_first_places_only_up_to_two_mebibytes(int length, int inFlight)
    {
        var lane = new BusyLane(_extra, length);

        lane.Accept(600);

        Assert.That(lane.InFlight, Is.EqualTo(inFlight));
        Assert.That(_extra.Taken, Is.EqualTo(Math.Max(0, inFlight - LaneWidth.Least)));
    }

    [Test]
    public void No_lane_widens_while_others_have_all_extra_connections()
    {
        var first = new BusyLane(_extra, 1000);
        var second = new BusyLane(_extra, 1000);
        first.Accept(600);

        second.Accept(100);
        Assert.That(second.InFlight, Is.EqualTo(LaneWidth.Least));

        first.Accept(BusyLane.Calls - 600);
        Assert.That(_extra.Taken, Is.Zero);
        second.Accept(10);
        Assert.That(second.InFlight, Is.EqualTo(LaneWidth.Least + 10));
    }

    [Test]
    public void Lanes_that_are_wide_already_share_the_extra_connections()
    {
        var lane = new BusyLane(_extra, 1000);
        lane.Accept(100);

        _extra.Taken += ExtraConnections.Most - 40;
        lane.Accept(200);

        Assert.That(lane.InFlight, Is.EqualTo(LaneWidth.Least + 40));
    }

    [Test]
    public void The_wait_for_a_receipt_ends_a_timeout_after_the_lane_has_last_moved([Values(0, 4, 9)] int acceptedAfterSeconds)
    {
        var time = new FakeTimeProvider();
        var lane = new SendLane(TimeSpan.FromSeconds(10), _extra, time);
        var other = new LaneTurn(lane, 1000);
        Assert.That(lane.EnterAsync(other, CancellationToken.None).AsTask().IsCompletedSuccessfully);
        using var timeout = new ReceiptTimeout(lane, TimeSpan.FromSeconds(10), time, CancellationToken.None);
        time.Advance(TimeSpan.FromSeconds(acceptedAfterSeconds));

        lane.Accepted(other, transfer: null);

        time.Advance(TimeSpan.FromSeconds(9.9));
        Assert.That(timeout.Token.IsCancellationRequested, Is.False);
        time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.That(timeout.Token.IsCancellationRequested);
    }

    private sealed class BusyLane
    {
        public const int Calls = 1000;

        private readonly SendLane _lane;
        private readonly Queue<LaneTurn> _open = [];

        public BusyLane(ExtraConnections extra, int length)
        {
            _lane = new SendLane(TimeSpan.FromSeconds(10), extra, new FakeTimeProvider());
            for (int call = 0; call < Calls; call++)
            {
                var turn = new LaneTurn(_lane, length);
                _open.Enqueue(turn);
                _ = _lane.EnterAsync(turn, CancellationToken.None).AsTask(); // the lane admits in order
            }
        }

        public int InFlight => _lane.InFlight;

        public void Accept(int count)
        {
            for (int message = 0; message < count; message++)
            {
                _lane.Accepted(_open.Dequeue(), new Transfer(TimeSpan.FromMilliseconds(80), ConnectionUse.Later, LaneWidth.Most));
            }
        }
    }
}
