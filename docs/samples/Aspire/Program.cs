IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(args);
IResourceBuilder<ProjectResource> web = builder.AddProject<Projects.Web>("web").WithReplicas(3);

// In Development, the replicas need no settings. A deployment needs a key and a registry.
if (builder.ExecutionContext.IsPublishMode)
{
    web.WithEnvironment("GOSSIP_KEY", builder.AddParameter("gossip-key", secret: true));
    web.WithEnvironment("Gossip__Registry", builder.AddParameter("gossip-registry"));
}

builder.Build().Run();
