using Microsoft.Extensions.Time.Testing;

namespace Gossip.Messaging.Tests.Requests;

/// <summary>An application's own tests often use a fake clock that is never advanced.</summary>
[Category("Medium")]
public sealed class StopOnFakeClockTests
{
    [Test]
    public async Task A_handler_that_waits_for_its_token_does_not_hold_up_the_stop_for_ever()
    {
        TimeSpan enough = TimeSpan.FromSeconds(30);
        await using Messenger messenger = await Messenger.StartAloneAsync(timeProvider: new FakeTimeProvider());
        var began = new TaskCompletionSource<CancellationToken>(TaskCreationOptions.RunContinuationsAsynchronously);
        messenger.Answer<int, int>(async (number, _, token) =>
        {
            began.SetResult(token);
            await Task.Delay(Timeout.Infinite, token);
            return number;
        });
        Task<int> asking = messenger.AskAsync<int, int>(messenger.Cluster.LocalMember, 1);
        CancellationToken handlerToken = await began.Task.WaitAsync(enough);

        await messenger.DisposeAsync().AsTask().WaitAsync(enough);

        Assert.That(handlerToken.IsCancellationRequested);
        Assert.That(() => asking.WaitAsync(enough), Throws.Exception.Not.TypeOf<TimeoutException>());
    }
}
