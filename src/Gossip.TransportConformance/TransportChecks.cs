using Gossip.TransportConformance.Checks;

namespace Gossip.TransportConformance;

/// <summary>Provides checks for what a cluster expects from an <see cref="Transports.ITransport"/>.</summary>
/// <example>
/// In NUnit:
/// <code language="csharp">
/// [TestCaseSource(typeof(TransportChecks), nameof(TransportChecks.All))]
/// public async Task My_transport_keeps_the_contract(TransportCheck check)
/// {
///     if (await check.RunAsync(new MyTransportFactory()) == CheckOutcome.NotApplicable)
///     {
///         Assert.Ignore("The check does not apply to this factory.");
///     }
/// }
/// </code>
/// </example>
public static class TransportChecks
{
    /// <summary>All checks. They are independent, so they can run in any order and concurrently.</summary>
    public static IReadOnlyList<TransportCheck> All { get; } =
    [
        .. StartChecks.All,
        .. PacketChecks.All,
        .. PacketLoadChecks.All,
        .. AddressChecks.All,
        .. ConnectChecks.All,
        .. StreamChecks.All,
        .. StreamEndChecks.All,
        .. DisposalChecks.All,
        .. DisposalRaceChecks.All,
        .. ClusterChecks.All,
    ];
}
