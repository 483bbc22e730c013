using Gossip.Messaging.Links;

namespace Gossip.Messaging.Requests;

/// <summary>Limits the number and the bytes of the requests, or of the answers, that this node holds for other members.</summary>
internal sealed class RequestBudget
{
    private const int MostMessages = 1024;
    private const long MostBytes = 256 << 20;

    /// <summary>What one member can take of both, so that it leaves room for the others.</summary>
    private const double ShareOfOneMember = 7.0 / 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<Connection, (int Count, long Bytes)> _byConnection = [];
    private (int Count, long Bytes) _all;

    /// <summary>Takes room for one message, if there is enough. <see cref="Return"/> must follow then.</summary>
    public bool TryTake(Connection connection, int bytes)
    {
        lock (_gate)
        {
            (int Count, long Bytes) own = _byConnection.GetValueOrDefault(connection);
            if (_all.Count >= MostMessages || _all.Bytes + bytes > MostBytes
                || own.Count >= MostMessages * ShareOfOneMember || own.Bytes + bytes > MostBytes * ShareOfOneMember)
            {
                return false;
            }

            (_byConnection[connection], _all) = ((own.Count + 1, own.Bytes + bytes), (_all.Count + 1, _all.Bytes + bytes));
            return true;
        }
    }

    public void Return(Connection connection, int bytes)
    {
        lock (_gate)
        {
            _all = (_all.Count - 1, _all.Bytes - bytes);
            if (_byConnection.Remove(connection, out (int Count, long Bytes) own) && own.Count > 1)
            {
                _byConnection.Add(connection, (own.Count - 1, own.Bytes - bytes));
            }
        }
    }
}
