IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(args);
builder.AddProject<Projects.Web>("web").WithReplicas(3);
builder.Build().Run();
