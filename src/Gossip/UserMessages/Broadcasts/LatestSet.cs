namespace Gossip.UserMessages.Broadcasts;

/// <summary>A set that keeps the latest values and forgets the oldest.</summary>
/// <param name="capacity">The maximum number of values, at least 1.</param>
internal sealed class LatestSet<T>(int capacity)
    where T : struct
{
    private readonly HashSet<T> _values = [];
    private readonly Queue<T> _inOrder = [];

    /// <returns>Whether the value is new.</returns>
    public bool Add(T value)
    {
        if (!_values.Add(value))
        {
            return false;
        }

        _inOrder.Enqueue(value);
        if (_inOrder.Count > capacity)
        {
            _values.Remove(_inOrder.Dequeue());
        }

        return true;
    }
}
