using Gossip.Hosting;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
builder.AddGossip();

WebApplication app = builder.Build();
app.MapGet("/", (IClusterView view) => view.Members.Select(member => new { member.Name, State = $"{member.State}" }));
app.MapGossip("/cluster");
app.Run();
