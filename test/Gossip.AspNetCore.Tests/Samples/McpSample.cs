using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Samples;

/// <summary>The stateful MCP server of docs/web/signalr.md.</summary>
internal static class McpSample
{
    public static void Add(WebApplicationBuilder builder)
    {
        #region mcp
        builder.AddGossip().ForwardByHeader("Mcp-Session-Id");
        builder.Services.AddMcpServer().WithHttpTransport(options => options.Stateless = false);
        #endregion
    }
}
