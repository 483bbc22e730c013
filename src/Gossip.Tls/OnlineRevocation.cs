using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Gossip.Scheduling;

namespace Gossip.Transports.Tls;

/// <summary>
/// Asks the authorities over the network, through .NET, whether they have revoked a certificate. The call blocks until a server answers, so
/// it runs on a few separate threads. Callers wait asynchronously, with a timeout.
/// </summary>
internal sealed class OnlineRevocation(TimeSpan timeout, TimeProvider timeProvider)
{
    private const int MaximumThreads = 4;

    /// <summary>Contains one item for each busy thread.</summary>
    private readonly Channel<bool> _busy = Channel.CreateBounded<bool>(MaximumThreads);

    /// <summary>Builds the chain again with a policy that checks revocation online.</summary>
    /// <param name="trusted">The chain as it was built offline. Not used after the first wait.</param>
    /// <param name="policy">The policy. This method changes it.</param>
    /// <param name="describe">Describes what is wrong with a chain.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">There was no answer in time.</exception>
    public async Task<TlsFailureException?> AskAsync(
        X509Chain trusted,
        X509ChainPolicy policy,
        Func<X509Certificate2, X509Chain, TlsFailureException> describe,
        CancellationToken cancellationToken)
    {
        // Copies, because the originals are disposed when the handshake ends.
        X509Certificate2[] certificates = [.. trusted.ChainElements.Select(element => new X509Certificate2(element.Certificate))];
        policy.ExtraStore.AddRange(certificates[1..]);
        policy.UrlRetrievalTimeout = timeout;
        var chain = new X509Chain { ChainPolicy = policy };
        using LinkedTimeout deadline = timeProvider.CreateTimeout(timeout, cancellationToken);
        try
        {
            await _busy.Writer.WriteAsync(true, deadline.Token);
        }
        catch (OperationCanceledException exception)
        {
            chain.Dispose();
            throw new TimeoutException("there was no answer in time", exception);
        }

        Task<TlsFailureException?> asking;
        try
        {
            asking = Task.Factory.StartNew(
                Ask, CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.DenyChildAttach, TaskScheduler.Default);
        }
        catch
        {
            // No thread is available. Release the place for the next peer.
            End();
            throw;
        }

        try
        {
            return await asking.WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException exception)
        {
            throw new TimeoutException("there was no answer in time", exception);
        }

        // Never throws, because the caller may no longer be waiting.
        TlsFailureException? Ask()
        {
            try
            {
                return chain.Build(certificates[0]) ? null : describe(certificates[0], chain);
            }
            catch (Exception exception)
            {
                return new TlsFailureException(TlsFailure.RevocationUnknown, $"its authorities could not be reached: {exception.Message}", exception);
            }
            finally
            {
                End();
            }
        }

        void End()
        {
            chain.Dispose();
            _busy.Reader.TryRead(out _);
        }
    }
}
