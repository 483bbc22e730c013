using System.Net;
using Gossip.InstanceTests.World;
using Gossip.Joining;
using Gossip.Transports;

namespace Gossip.InstanceTests.Dependencies;

/// <summary>One fault of one dependency, on all machines. It also stands for their peer files and their name server.</summary>
internal sealed class Outage(Site site, Dependency dependency, DependencyFault fault)
{
    public const string SeedName = "nodes";

    private readonly Dictionary<Machine, IReadOnlyList<RememberedPeer>> _peers = [];
    private readonly Dictionary<Machine, double> _firstUses = [];
    private bool _isOn;

    public Dependency Dependency => dependency;

    /// <summary>The machines that DNS lists.</summary>
    public List<Machine> Listed { get; } = [];

    /// <summary>In seconds. A node waits 2.5 s for its peer file.</summary>
    private double SlowCall => dependency == Dependency.PeerFile ? 2 : 3.5;

    private Mount[] Mounts => dependency switch
    {
        Dependency.FolderRegistry => [.. site.Machines.Select(machine => machine.Registry)],
        Dependency.SnapshotFolder or Dependency.MapFile => [.. site.Machines.Select(machine => machine.Folder)],
        _ => [],
    };

    public void Begin()
    {
        site.Trace(null, "---- the fault begins");
        _isOn = true;
        if (fault == DependencyFault.ComesBackEmpty)
        {
            Array.ForEach(Mounts, mount => mount.Files.Clear());
            _peers.Clear();
            return;
        }

        MountFault failure = fault switch
        {
            DependencyFault.Throws => MountFault.Denied,
            DependencyFault.Hangs => MountFault.Hanging,
            DependencyFault.IsSlow => MountFault.Slow,
            DependencyFault.OneCallHangs => MountFault.HangingOnce,
            _ => MountFault.ReadOnly,
        };
        Array.ForEach(Mounts, mount => mount.Fail(failure));
    }

    public void End()
    {
        site.Trace(null, "---- the fault ends");
        _isOn = false;
        Array.ForEach(Mounts, mount => mount.Fail(MountFault.None));
    }

    /// <summary>Returns when a machine first used the dependency in a way that the fault affects.</summary>
    public double? FindFirstUse(Machine machine) => dependency switch
    {
        Dependency.FolderRegistry => machine.Registry.FirstFailedUse,
        Dependency.SnapshotFolder or Dependency.MapFile => machine.Folder.FirstFailedUse,
        _ => _firstUses.TryGetValue(machine, out double time) ? time : null,
    };

    public IPeerStore PeerFileOf(Machine machine) => new PeerFile(this, machine);

    public INameService NameServerOf(Machine machine) => new NameServer(this, machine);

    /// <summary>Takes no token, because neither a disk nor the system's resolver heeds one.</summary>
    /// <returns>Whether the answer is empty.</returns>
    private async Task<bool> UseAsync(Dependency used, Machine machine, bool isWrite, Exception failure)
    {
        bool isAffected = _isOn && used == dependency && (isWrite || fault != DependencyFault.RefusesWrites);
        if (!isAffected)
        {
            return false;
        }

        bool isFirst = _firstUses.TryAdd(machine, site.Clock.Now);
        if (fault == DependencyFault.IsSlow)
        {
            await site.Clock.WaitAsync(SlowCall);
        }

        bool hangs = fault == DependencyFault.Hangs || (fault == DependencyFault.OneCallHangs && isFirst);
        while (_isOn && hangs)
        {
            await site.Clock.WaitAsync(0.5);
        }

        return fault is DependencyFault.Throws or DependencyFault.RefusesWrites ? throw failure : fault == DependencyFault.ComesBackEmpty;
    }

    private sealed class PeerFile(Outage outage, Machine machine) : IPeerStore
    {
        public async ValueTask<IReadOnlyList<RememberedPeer>> LoadAsync(CancellationToken cancellationToken)
        {
            await outage.UseAsync(Dependency.PeerFile, machine, isWrite: false, new IOException("Input/output error"));
            return outage._peers.GetValueOrDefault(machine, []);
        }

        public async ValueTask SaveAsync(IReadOnlyList<RememberedPeer> peers, CancellationToken cancellationToken)
        {
            await outage.UseAsync(Dependency.PeerFile, machine, isWrite: true, new IOException("Input/output error"));
            outage._peers[machine] = peers;
        }
    }

    private sealed class NameServer(Outage outage, Machine machine) : INameService
    {
        /// <summary>Like <see cref="SystemNames"/>, it stops waiting for a lookup that it cannot cancel.</summary>
        public async Task<IReadOnlyList<IPAddress>> FindAddressesAsync(string name, CancellationToken cancellationToken)
        {
            var failure = new TransportException($"The name '{name}' could not be looked up.");
            bool isEmpty = await outage.UseAsync(Dependency.Dns, machine, isWrite: false, failure).WaitAsync(cancellationToken);
            return isEmpty ? [] : outage.Listed.ConvertAll(listed => listed.EndPoint.Address);
        }

        public Task<IReadOnlyList<ServiceRecord>> FindServiceAsync(string name, CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }
}
