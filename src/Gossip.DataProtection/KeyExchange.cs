using System.Globalization;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using System.Xml.Linq;
using Gossip.Messaging;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>
/// Keeps keys in a repository of this instance, and exchanges them with the others: asks for theirs at the start, when another one joins and
/// whenever it may have missed one, and tells them about new ones. Keys are only ever added.
/// </summary>
internal sealed partial class KeyExchange(IXmlRepository local, IMessengerAccessor messengers, ILoggerFactory loggers) : IXmlRepository, IHostedService, IDisposable
{
    private const string Name = "gossip: data protection keys";

    /// <summary>How long a first instance waits for others before it makes a key of its own.</summary>
    private static readonly TimeSpan TimeToFindOthers = TimeSpan.FromSeconds(5);

    /// <summary>How long this instance waits before it asks again for keys that it could not store, for example because the disk was full.</summary>
    private static readonly TimeSpan TimeToRecover = TimeSpan.FromSeconds(30);

    private readonly ILogger _log = loggers.CreateLogger("Gossip.DataProtection");
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly Channel<string> _created = Channel.CreateUnbounded<string>();

    /// <summary>The members that may have keys which this instance does not have.</summary>
    private readonly Channel<Member> _toAsk = Channel.CreateUnbounded<Member>();
    private CancellationTokenSource _arrival = new();
    private IDisposable? _answers;
    private Task _running = Task.CompletedTask;

    /// <summary>Cancelled when keys arrive from another instance.</summary>
    public CancellationToken Arrival
    {
        get
        {
            lock (_gate)
            {
                return _arrival.Token;
            }
        }
    }

    /// <inheritdoc />
    public IReadOnlyCollection<XElement> GetAllElements() => local.GetAllElements();

    /// <inheritdoc />
    public void StoreElement(XElement element, string friendlyName)
    {
        lock (_gate)
        {
            local.StoreElement(element, friendlyName);
        }

        _created.Writer.TryWrite(TextOf([element]));
    }

    /// <inheritdoc />
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Messenger messenger = await messengers.WaitUntilStartedAsync(cancellationToken).ConfigureAwait(false);
        if (!messenger.Cluster.IsEncrypted)
        {
            throw new InvalidOperationException(
                "The cluster is not encrypted, so anyone on the network could read the data protection keys, and log in as anyone. Set a key on all "
                + "instances, for example Gossip:Keys in the configuration; `openssl rand -base64 32` makes one.");
        }

        _answers = messenger.Request<string, string>(Name).Answer((_, _, _) => ValueTask.FromResult(TextOf(local.GetAllElements())));
        Subscription<string> subscription = messenger.Subscribe<string>();
        await subscription.AddAsync(Name, cancellationToken).ConfigureAwait(false);
        _running = Task.WhenAll(
            UntilEndAsync(() => ReceiveAsync(messenger.Cluster, subscription)),
            UntilEndAsync(() => SendAsync(messenger)),
            UntilEndAsync(() => FollowMembersAsync(messenger.Cluster)),
            UntilEndAsync(() => AskLaterAsync(messenger)));
        if (local.GetAllElements().Count == 0)
        {
            await FindOthersAsync(messenger.Cluster, cancellationToken).ConfigureAwait(false);
        }

        await AskAllAsync(messenger, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        _answers?.Dispose();
        try
        {
            await _running.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return; // the host stops without waiting any longer
        }
    }

    /// <inheritdoc />
    public void Dispose() => _stopping.Dispose();

    /// <summary>Two instances that start together, the first of all, may both make a key. Then both are valid, once they have met.</summary>
    private async Task FindOthersAsync(Cluster cluster, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(TimeToFindOthers);
        try
        {
            await foreach (NodeEvent _ in cluster.WatchAsync(patience.Token).ConfigureAwait(false))
            {
                if (cluster.JoinState is JoinState.Joined or JoinState.Alone)
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            FoundNobody(_log, TimeToFindOthers.TotalSeconds);
        }
    }

    private async Task AskAllAsync(Messenger messenger, CancellationToken cancellationToken)
    {
        await foreach (Answer<string> answer in messenger.Request<string, string>(Name).AskAllAsync("", cancellationToken).ConfigureAwait(false))
        {
            if (answer.IsAnswered)
            {
                TryAdd(answer.Value!, answer.Member);
            }
            else
            {
                NotAnswered(_log, answer.Failure.Message);
            }
        }
    }

    private async Task ReceiveAsync(Cluster cluster, Subscription<string> subscription)
    {
        await using ConfiguredAsyncDisposable end = subscription.ConfigureAwait(false);
        await foreach (Received<string> received in subscription.ReadAsync(_stopping.Token).ConfigureAwait(false))
        {
            if (received.Missed > 0 || !TryAdd(received.Message, received.Publisher))
            {
                AskLater(cluster);
            }
        }
    }

    private async Task SendAsync(Messenger messenger)
    {
        while (true)
        {
            string created = await _created.Reader.ReadAsync(_stopping.Token).ConfigureAwait(false);
            await messenger.PublishAsync(Name, created, _stopping.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Asks each member that joins. It may have keys from a time when this instance was away or cut off.</summary>
    private async Task FollowMembersAsync(Cluster cluster)
    {
        await foreach (NodeEvent change in cluster.WatchAsync(_stopping.Token).ConfigureAwait(false))
        {
            if (change is MemberJoined && change.Member.Name != cluster.LocalMember.Name)
            {
                _toAsk.Writer.TryWrite(change.Member);
            }
        }
    }

    private void AskLater(Cluster cluster)
    {
        foreach (Member member in cluster.Members)
        {
            if (member.Name != cluster.LocalMember.Name)
            {
                _toAsk.Writer.TryWrite(member);
            }
        }
    }

    private async Task AskLaterAsync(Messenger messenger)
    {
        while (await _toAsk.Reader.WaitToReadAsync(_stopping.Token).ConfigureAwait(false))
        {
            Dictionary<string, Member> members = new(StringComparer.Ordinal);
            while (_toAsk.Reader.TryRead(out Member? member))
            {
                members[member.Name] = member;
            }

            bool[] stored = await Task.WhenAll(members.Values.Select(member => AskAsync(messenger, member))).ConfigureAwait(false);
            if (stored.Contains(false))
            {
                await Task.Delay(TimeToRecover, _stopping.Token).ConfigureAwait(false);
                AskLater(messenger.Cluster);
            }
        }
    }

    /// <returns>Whether the keys of the member, if it has any, are stored here.</returns>
    private async Task<bool> AskAsync(Messenger messenger, Member member)
    {
        try
        {
            return TryAdd(await messenger.Request<string, string>(Name).AskAsync(member, "", _stopping.Token).ConfigureAwait(false), member);
        }
        catch (RequestFailedException failure)
        {
            // Other members may have no messenger, or share no keys.
            return failure.Failure is RequestFailure.NotConnected or RequestFailure.NotSupported;
        }
    }

    /// <summary>Runs a loop until the host or the messenger stops.</summary>
    private static async Task UntilEndAsync(Func<Task> run)
    {
        try
        {
            await run().ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return; // the host stops
        }
        catch (ObjectDisposedException)
        {
            return; // the messenger has stopped
        }
    }

    /// <summary>Puts elements into one text.</summary>
    private static string TextOf(IEnumerable<XElement> elements) => new XElement("keys", elements).ToString(SaveOptions.DisableFormatting);

    /// <summary>Stores what is new. A failure must not end the exchange of keys.</summary>
    private bool TryAdd(string elements, Member member)
    {
        try
        {
            Add(elements, member);
            return true;
        }
        catch (Exception exception)
        {
            NotStored(_log, member.Name, exception);
            return false;
        }
    }

    /// <summary>Stores what is new.</summary>
    private void Add(string elements, Member member)
    {
        int added = 0;
        CancellationTokenSource arrival;
        lock (_gate)
        {
            HashSet<string> known = [.. local.GetAllElements().Select(NameOf)];
            foreach (XElement element in XElement.Parse(elements).Elements())
            {
                string name = NameOf(element);
                if (known.Add(name))
                {
                    local.StoreElement(element, name);
                    added++;
                }
            }

            if (added == 0)
            {
                return;
            }

            (arrival, _arrival) = (_arrival, new CancellationTokenSource());
        }

        KeysArrived(_log, added, member.Name);
        arrival.Cancel();
    }

    /// <summary>Returns the name of an element, by which it is stored: a key or a revocation never changes.</summary>
    private static string NameOf(XElement element) =>
        element.Attribute("id") is { } key ? $"key-{key.Value}"
        : element.Element("key")?.Attribute("id") is { Value: not "*" } revoked ? $"revocation-{revoked.Value}"
        : $"revocation-{DateTimeOffset.Parse(element.Element("revocationDate")?.Value ?? "", CultureInfo.InvariantCulture).UtcTicks}";

    [LoggerMessage(1, LogLevel.Information, "Data protection keys arrived from {Member}: {Count}.")]
    private static partial void KeysArrived(ILogger log, int count, string member);

    [LoggerMessage(2, LogLevel.Information, "No other instance was found within {Seconds} s, so this one makes the first data protection key.")]
    private static partial void FoundNobody(ILogger log, double seconds);

    [LoggerMessage(3, LogLevel.Warning, "An instance did not send its data protection keys: {Reason}")]
    private static partial void NotAnswered(ILogger log, string reason);

    [LoggerMessage(4, LogLevel.Error, "The data protection keys of {Member} cannot be stored. This instance asks for them again.")]
    private static partial void NotStored(ILogger log, string member, Exception exception);
}
