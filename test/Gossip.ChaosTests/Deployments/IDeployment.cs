namespace Gossip.ChaosTests.Deployments;

/// <summary>The application in the folder Site, as its visitors see it.</summary>
internal interface IDeployment
{
    /// <summary>The instances that are meant to run.</summary>
    SiteClient[] Instances { get; }

    /// <summary>Where requests go now: a load balancer, or the instances that one would choose.</summary>
    SiteClient[] Entrances { get; }
}
