using Gossip.UserMessages.Direct;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.UserMessages.Direct;

/// <summary>What a connection limiter admits, when calls always wait and the receiver accepts each message equally quickly.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
internal sealed class ConnectionLimiterTests
{
    private readonly ExtraConnections _extra = new();

    [TestCase(1000, ConcurrencyLimit.Least + ExtraConnections.Most)]
    [TestCase(32 << 10, 64)]
    [TestCase((32 << 10) + 1, 63)]
    [TestCase(200_000, ConcurrencyLimit.Least)]
    [TestCase(1 << 20, 4)]
    public void A_limiter_grows_beyond_its_first_slots_only_up_to_two_mebibytes(int length, int inFlight)
    {
        var limiter = new BusyLimiter(_extra, length);

        limiter.Accept(600);

        Assert.That(limiter.InFlight, Is.EqualTo(inFlight));
        Assert.That(_extra.Taken, Is.EqualTo(Math.Max(0, inFlight - ConcurrencyLimit.Least)));
    }

    [Test]
    public void No_limiter_grows_while_others_have_all_extra_connections()
    {
        var first = new BusyLimiter(_extra, 1000);
        var second = new BusyLimiter(_extra, 1000);
        first.Accept(600);

        second.Accept(100);
        Assert.That(second.InFlight, Is.EqualTo(ConcurrencyLimit.Least));

        first.Accept(BusyLimiter.Calls - 600);
        Assert.That(_extra.Taken, Is.Zero);
        second.Accept(10);
        Assert.That(second.InFlight, Is.EqualTo(ConcurrencyLimit.Least + 10));
    }

    [Test]
    public void Limiters_that_have_grown_already_share_the_extra_connections()
    {
        var limiter = new BusyLimiter(_extra, 1000);
        limiter.Accept(100);

        _extra.Taken += ExtraConnections.Most - 40;
        limiter.Accept(200);

        Assert.That(limiter.InFlight, Is.EqualTo(ConcurrencyLimit.Least + 40));
    }

    [Test]
    public void The_wait_for_a_receipt_ends_a_timeout_after_the_last_accepted_message([Values(0, 4, 9)] int acceptedAfterSeconds)
    {
        var time = new FakeTimeProvider();
        var limiter = new ConnectionLimiter(TimeSpan.FromSeconds(10), _extra, time);
        var other = new SendPermit(limiter, 1000);
        Assert.That(limiter.EnterAsync(other, CancellationToken.None).AsTask().IsCompletedSuccessfully);
        using var timeout = new ReceiptTimeout(limiter, TimeSpan.FromSeconds(10), time, CancellationToken.None);
        time.Advance(TimeSpan.FromSeconds(acceptedAfterSeconds));

        limiter.Accepted(other, transfer: null);

        time.Advance(TimeSpan.FromSeconds(9.9));
        Assert.That(timeout.Token.IsCancellationRequested, Is.False);
        time.Advance(TimeSpan.FromSeconds(0.1));
        Assert.That(timeout.Token.IsCancellationRequested);
    }

    private sealed class BusyLimiter
    {
        public const int Calls = 1000;

        private readonly ConnectionLimiter _limiter;
        private readonly Queue<SendPermit> _open = [];

        public BusyLimiter(ExtraConnections extra, int length)
        {
            _limiter = new ConnectionLimiter(TimeSpan.FromSeconds(10), extra, new FakeTimeProvider());
            for (int call = 0; call < Calls; call++)
            {
                var permit = new SendPermit(_limiter, length);
                _open.Enqueue(permit);
                _ = _limiter.EnterAsync(permit, CancellationToken.None).AsTask(); // the limiter admits in order
            }
        }

        public int InFlight => _limiter.InFlight;

        public void Accept(int count)
        {
            for (int message = 0; message < count; message++)
            {
                _limiter.Accepted(
                    _open.Dequeue(), new TransferSample(TimeSpan.FromMilliseconds(80), ConnectionUse.Later, ConcurrencyLimit.Most));
            }
        }
    }
}
