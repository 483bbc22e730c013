using System.Net;
using System.Threading.Channels;
using Gossip.TransportConformance.Running;
using Gossip.Transports;

namespace Gossip.TransportConformance.Checks;

/// <summary>Checks opening and accepting streams.</summary>
internal static class ConnectChecks
{
    private const int Attempts = 32;

    private const int Nobodies = 5;

    /// <summary>
    /// The time after which an unanswered connection attempt is cancelled. A busy listener may not answer, and TCP only retries after a
    /// second.
    /// </summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    public static IEnumerable<TransportCheck> All =>
    [
        new("A connection arrives at every local endpoint with the address it came from", ArrivesAsync),
        new("Connecting to an unused address throws a transport exception that names it", UnusedAddressAsync),
        new("Connecting to an address at which nothing listens reports a refused connection", RefusedAsync),
        new("No other failure to connect reports a refused connection", NotRefusedAsync),
        new("Connecting with a cancelled token throws", CancelledAsync),
        new("Cancelling a connection attempt ends it with a stream or a cancellation", CancelledMeanwhileAsync),
        new("Cancelling ends an unanswered connection attempt", CancelledSilenceAsync),
        new("A connection outlives the token it was opened with", OutlivesTokenAsync),
        new("Connections that are not accepted block nothing and are limited", UnacceptedConnectionsAsync),
    ];

    private static async Task ArrivesAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        foreach (NodeAddress address in bob.Addresses)
        {
            await alice.ConnectAsync(address);
            IPEndPoint source = (await bob.AcceptAsync()).Source;
            run.Expect(
                alice.HasAddress(source.Address) && !source.Address.IsIPv4MappedToIPv6,
                $"the source of the connection to be an address of {string.Join(", ", alice.Transport.LocalEndPoints)}",
                $"it was {source}");
        }
    }

    private static async Task UnusedAddressAsync(CheckRun run)
    {
        (TransportException refusal, NodeAddress unused) = await ConnectToUnusedAsync(run);

        run.Expect(
            refusal.Message.Contains($"{unused.EndPoint}", StringComparison.Ordinal),
            $"the message to name {unused.EndPoint}",
            $"it was \"{refusal.Message}\"");
    }

    private static async Task RefusedAsync(CheckRun run)
    {
        (TransportException refusal, _) = await ConnectToUnusedAsync(run);

        run.Expect(
            refusal.IsConnectionRefused,
            "IsConnectionRefused to be set, or an inner SocketException with ConnectionRefused",
            $"\"{refusal.Message}\" had neither. If your transport cannot know that the other machine itself has refused, as behind a "
            + "proxy, leave the property false and skip this check");
    }

    private static async Task NotRefusedAsync(CheckRun run)
    {
        const string Expected = "IsConnectionRefused to be false, because the other machine has not refused";
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();

        // No other failure can be caused on every transport.
        await alice.DisposeAsync();
        TransportException failure = await run.ThrowsAsync<TransportException>(
            "ConnectAsync after disposal", async token => run.Own(await alice.Transport.ConnectAsync(bob.Address, token)));

        run.Expect(!failure.IsConnectionRefused, Expected, $"it was true for \"{failure.Message}\"");
    }

    private static async Task<(TransportException Refusal, NodeAddress Unused)> ConnectToUnusedAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync();
        NodeAddress unused = alice.Address;

        TransportException refusal = await run.ThrowsAsync<TransportException>("ConnectAsync to an unused address", async token =>
        {
            // Another transport may have got the address meanwhile, and answer there.
            for (int attempt = 0; attempt < Nobodies; attempt++)
            {
                unused = (await run.UnusedAddressAsync()) with { Name = "unused" };
                run.Own(await alice.Transport.ConnectAsync(unused, token));
            }
        });

        return (refusal, unused);
    }

    private static async Task CancelledAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();

        await run.ThrowsAsync<OperationCanceledException>(
            "ConnectAsync with a cancelled token",
            async _ => run.Own(await alice.Transport.ConnectAsync(bob.Address, new CancellationToken(canceled: true))));
    }

    private static async Task CancelledMeanwhileAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            using var cancellation = new CancellationTokenSource();
            Task<Exception?> connecting = run.WithinAsync("ConnectAsync to end when cancelled", _ => CheckRun.ExceptionOfAsync(
                async _ => run.Own(await alice.Transport.ConnectAsync(bob.Address, cancellation.Token)), CancellationToken.None));
            await cancellation.CancelAsync();
            run.Expect(
                await connecting is null or OperationCanceledException,
                "a stream or OperationCanceledException",
                $"there was {(await connecting)?.GetType().Name}: {(await connecting)?.Message}");
        }
    }

    private static async Task<CheckOutcome> CancelledSilenceAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync();
        using var cancellation = new CancellationTokenSource();
        if (await SilentAttempt.TryBeginAsync(run, alice, cancellation.Token) is not { } attempt)
        {
            return CheckOutcome.NotApplicable;
        }

        await run.ThrowsAsync<OperationCanceledException>("ConnectAsync cancelled while there is no answer", async _ =>
        {
            await cancellation.CancelAsync();
            await attempt.WaitAsync();
        });
        return CheckOutcome.Passed;
    }

    private static async Task OutlivesTokenAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        using var cancellation = new CancellationTokenSource();
        Stream stream = await run.WithinAsync(
            "ConnectAsync to succeed", async _ => run.Own(await alice.Transport.ConnectAsync(bob.Address, cancellation.Token)));
        var far = new CheckedStream(run, (await bob.AcceptAsync()).Stream);

        await cancellation.CancelAsync();

        await new CheckedStream(run, stream).WriteAsync([1, 2, 3]);
        await far.ExpectAsync([1, 2, 3]);
    }

    private static async Task UnacceptedConnectionsAsync(CheckRun run)
    {
        Peer alice = await run.StartAsync(), bob = await run.StartAsync();
        int most = run.Factory.MostConnectionsKept;
        int unanswered = 0;
        await run.WithinAsync(
            $"{2 * most:N0} connections, which are not accepted, to be opened or refused",
            token => Parallel.ForEachAsync(
                Enumerable.Range(0, 2 * most),
                new ParallelOptions { MaxDegreeOfParallelism = Attempts, CancellationToken = token },
                async (_, each) =>
                {
                    // If many connections are not answered, no more are kept.
                    if (unanswered < Attempts && !await TryConnectAsync(run, alice, bob, each))
                    {
                        Interlocked.Increment(ref unanswered);
                    }
                }));
        await alice.DeliverAsync([1], bob);

        int kept = CountKept(run, bob.Transport.Connections);
        run.Expect(kept <= most, $"at most {most:N0} of {2 * most:N0} connections to be kept", $"there were {kept:N0}");
        await ConnectAgainAsync(run, alice, bob);
    }

    /// <summary>Counts the connections that wait now. While they are read, more may arrive that waited in the operating system.</summary>
    private static int CountKept(CheckRun run, ChannelReader<StreamConnection> connections)
    {
        if (connections.CanCount)
        {
            return connections.Count;
        }

        int kept = 0;
        for (; connections.TryRead(out StreamConnection? connection); kept++)
        {
            run.Own(connection.Stream);
        }

        return kept;
    }

    /// <returns>Whether the connection was opened or refused, and not left without an answer.</returns>
    private static async Task<bool> TryConnectAsync(CheckRun run, Peer from, Peer to, CancellationToken token)
    {
        using var brief = CancellationTokenSource.CreateLinkedTokenSource(token);
        brief.CancelAfter(RetryInterval);
        try
        {
            run.Own(await from.Transport.ConnectAsync(to.Address, brief.Token));
            return true;
        }
        catch (TransportException)
        {
            return true;
        }
        catch (OperationCanceledException)
        {
            token.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <summary>
    /// Retries until a new connection works. Some of the earlier connections may still arrive and fill the queue again, so the new one may be
    /// refused too.
    /// </summary>
    private static Task ConnectAgainAsync(CheckRun run, Peer alice, Peer bob) =>
        run.WithinAsync("a new connection to work after the others were accepted", async token =>
        {
            using var heard = CancellationTokenSource.CreateLinkedTokenSource(token);
            Task taking = TakeUntilHeardAsync(run, bob, heard);
            while (!taking.IsCompleted)
            {
                await TrySpeakAsync(run, alice, bob, token);
                await Task.WhenAny(taking, Task.Delay(RetryInterval, token));
            }

            await taking;
        });

    /// <summary>Accepts connections and reads from all of them concurrently, because the earlier ones never carry data.</summary>
    private static async Task TakeUntilHeardAsync(CheckRun run, Peer peer, CancellationTokenSource heard)
    {
        var listening = new List<Task>();
        try
        {
            while (true)
            {
                StreamConnection connection = await peer.Transport.Connections.ReadAsync(heard.Token);
                listening.Add(ListenAsync(run.Own(connection.Stream), heard));
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(listening);
        }
    }

    private static async Task ListenAsync(Stream stream, CancellationTokenSource heard)
    {
        try
        {
            if (await stream.ReadAsync(new byte[1], heard.Token) > 0)
            {
                await heard.CancelAsync();
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // One of the earlier connections.
        }
    }

    private static async Task TrySpeakAsync(CheckRun run, Peer from, Peer to, CancellationToken token)
    {
        try
        {
            await run.Own(await from.Transport.ConnectAsync(to.Address, token)).WriteAsync(new byte[1], token);
        }
        catch (Exception exception) when (exception is TransportException or IOException)
        {
            // The connection may be refused.
        }
    }
}
