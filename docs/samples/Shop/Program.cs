using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(
    new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });

// In Development, this program is the front: a proxy, which starts three instances. Elsewhere, your platform does both.
bool isStartedByFront = args is ["instance", ..];
if (isStartedByFront)
{
    builder.Services.AddHostedService<EndWithFront>();
}

bool isFront = !isStartedByFront && builder.Configuration.GetValue("Front", builder.Environment.IsDevelopment());
await (isFront ? Front.RunAsync(builder, args) : Instance.RunAsync(builder));
