using Gossip.Laboratory.Production;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Production;

public sealed class UsersViewTests
{
    /// <summary>Mistakes are excused for two minutes after the start.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromMinutes(5);

    [Test]
    public void A_verdict_on_a_running_instance_is_false()
    {
        using VirtualCluster cluster = Start(out UsersView view, out VirtualNode observer, out VirtualNode subject);

        // The view does not know of this partition, so it takes the verdict for a mistake of the library.
        using (cluster.Network.Divide([subject.Transport]))
        {
            Assert.That(cluster.RunUntil(() => observer.StateOf(subject) == MemberState.Failed, TimeSpan.FromMinutes(2)));
        }

        Assert.That(view.FalseVerdicts, Is.Not.Empty);
    }

    [Test]
    public void A_verdict_on_the_former_instance_is_true_although_a_new_one_runs()
    {
        using VirtualCluster cluster = Start(out UsersView view, out VirtualNode observer, out VirtualNode subject);
        subject.Crash();
        Assert.That(cluster.RunUntil(() => observer.StateOf(subject) == MemberState.Suspect, TimeSpan.FromMinutes(1)));

        // The others do not reach it, so the suspicion expires while it runs.
        cluster.Network.Divide([cluster.Restart(subject).Transport]);
        Assert.That(cluster.RunUntil(() => observer.StateOf(subject) == MemberState.Failed, TimeSpan.FromMinutes(2)));

        Assert.That(view.FalseVerdicts, Is.Empty);
    }

    [Test]
    public void A_late_goodbye_of_the_former_instance_counts_as_true()
    {
        using VirtualCluster cluster = Start(out UsersView view, out VirtualNode observer, out VirtualNode subject);
        int told = observer.Events.Count;
        observer.Pause();
        subject.Leave();
        cluster.Restart(subject);

        observer.Resume();
        cluster.Advance(TimeSpan.FromSeconds(1));

        Assert.That(observer.Events.Skip(told), Has.Some.InstanceOf<MemberLeft>());
        Assert.That(view.FalseVerdicts, Is.Empty);
    }

    private static VirtualCluster Start(out UsersView view, out VirtualNode observer, out VirtualNode subject)
    {
        var cluster = new VirtualCluster(seed: 1);
        view = new UsersView(cluster, new Disturbances(() => cluster.Elapsed));
        observer = cluster.AddNode();
        subject = cluster.AddNode();
        cluster.AddNode();
        cluster.JoinAll();
        cluster.Advance(Calm);
        return cluster;
    }
}
