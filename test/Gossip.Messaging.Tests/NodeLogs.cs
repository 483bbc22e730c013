using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace Gossip.Messaging.Tests;

/// <summary>Collects what each node logs above the level of debugging.</summary>
internal sealed class NodeLogs
{
    private readonly Dictionary<string, FakeLogCollector> _collectors = [];

    public ILoggerFactory Create(string node) =>
        new LoggerFactory([new FakeLoggerProvider(_collectors[node] = new FakeLogCollector())], new LoggerFilterOptions { MinLevel = LogLevel.Information });

    public FakeLogRecord[] Of(Messenger messenger, int id) => [.. _collectors[messenger.NodeName].GetSnapshot().Where(record => record.Id.Id == id)];
}
