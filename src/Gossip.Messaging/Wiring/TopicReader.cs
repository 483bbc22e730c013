using System.Diagnostics;
using Gossip.Diagnostics;
using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Topics;

namespace Gossip.Messaging.Wiring;

/// <summary>
/// Gives queued messages to the application, and runs the body of its loop in the trace of each. An iterator could not do that: only
/// <see cref="IAsyncEnumerator{T}.Current"/> runs in the context of its caller.
/// </summary>
internal sealed class TopicReader<T>(IAsyncEnumerable<QueuedMessage> queued, Messenger messenger) : IAsyncEnumerable<Received<T>>
{
    public IAsyncEnumerator<Received<T>> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new Enumerator(messenger.Boundary.Stream(queued).GetAsyncEnumerator(cancellationToken), messenger);

    private sealed class Enumerator(IAsyncEnumerator<QueuedMessage> queued, Messenger messenger) : IAsyncEnumerator<Received<T>>
    {
        private Received<T>? _current;
        private GuardedActivity _activity;

        public Received<T> Current => _current ??= Begin(queued.Current);

        public ValueTask<bool> MoveNextAsync()
        {
            End();
            return queued.MoveNextAsync();
        }

        public ValueTask DisposeAsync()
        {
            End();
            return queued.DisposeAsync();
        }

        private Received<T> Begin(in QueuedMessage message)
        {
            _activity = message.Trace is null ? default
                : Tracing.Start("process", ActivityKind.Consumer, message.Topic, messenger.NodeName, message.Trace);
            return messenger.Read<T>(message);
        }

        private void End()
        {
            _activity.Dispose();
            _activity = default;
            _current = null;
        }
    }
}
