using System.Net;
using Gossip.Dashboard.Data;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Dashboard.Tests;

/// <summary>An application with the page of a cluster.</summary>
internal sealed class Site(WebApplication app, RecordedLog log) : IAsyncDisposable
{
    /// <summary>The address at which direct requests arrive.</summary>
    public const string OwnAddress = "10.0.0.5";

    public WebApplication App => app;

    public RecordedLog Log => log;

    /// <summary>Starts an application that shows a made-up node.</summary>
    /// <param name="node">The node.</param>
    /// <param name="environment">The environment, such as "Production".</param>
    /// <param name="configure">Says more about the endpoint.</param>
    /// <param name="isReal">Whether it listens on a port, instead of being called directly.</param>
    /// <param name="services">Adds services.</param>
    public static Task<Site> StartAsync(
        INode node, string environment = "Development", Action<IEndpointConventionBuilder>? configure = null, bool isReal = false,
        Action<IServiceCollection>? services = null) =>
        StartAsync(
            app =>
            {
                IEndpointConventionBuilder endpoint = app.MapGossip("/cluster", node);
                configure?.Invoke(endpoint);
            },
            environment,
            isReal,
            services);

    /// <summary>Starts an application.</summary>
    public static async Task<Site> StartAsync(
        Action<WebApplication> map, string environment = "Development", bool isReal = false, Action<IServiceCollection>? services = null,
        string address = "http://127.0.0.1:0")
    {
        var log = new RecordedLog();
        WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { EnvironmentName = environment });
        builder.Logging.ClearProviders().AddProvider(log);
        services?.Invoke(builder.Services);
        if (isReal)
        {
            builder.WebHost.UseUrls(address);
        }
        else
        {
            builder.WebHost.UseTestServer();
        }

        WebApplication app = builder.Build();
        map(app);
        await app.StartAsync();
        return new Site(app, log);
    }

    /// <summary>The address of the page, if the application listens on a port.</summary>
    public string Address => $"{app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single()}/cluster";

    /// <summary>Sends a request directly.</summary>
    /// <param name="from">The address that it comes from; <see langword="null"/> for a socket without one.</param>
    /// <param name="accept">What kind of answer it wants.</param>
    /// <param name="query">The end of the address.</param>
    public async Task<(int Status, string ContentType, string Policy, string Body)> GetAsync(string? from = "127.0.0.1", string accept = "text/html", string query = "")
    {
        HttpResponse answer = await SendAsync(from, query, "Accept", accept);
        using var body = new StreamReader(answer.Body);
        return (answer.StatusCode, $"{answer.ContentType}", $"{answer.Headers.ContentSecurityPolicy}", await body.ReadToEndAsync());
    }

    /// <summary>Sends a request with one header directly.</summary>
    public async Task<HttpResponse> SendAsync(string? from, string query, string header, string value)
    {
        HttpContext answer = await app.GetTestServer().SendAsync(context =>
        {
            context.Request.Method = "GET";
            context.Request.Path = "/cluster";
            context.Request.QueryString = new(query);
            context.Request.Headers[header] = value;
            context.Connection.RemoteIpAddress = from is null ? null : IPAddress.Parse(from);
            context.Connection.LocalIpAddress = IPAddress.Parse(OwnAddress);
        });
        return answer.Response;
    }

    /// <summary>Lets the page refuse a request, and returns the query with the code that the log has for it.</summary>
    public async Task<string> FindCodeAsync()
    {
        await GetAsync();
        string warning = log.Entries.Last(entry => entry.Id == 120).Text;
        return warning.Split(' ').Single(word => word.StartsWith("?code=", StringComparison.Ordinal));
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync() => app.DisposeAsync();
}
