using System.Security.Claims;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Procedures;

/// <summary>An application with logins, sessions, a form and protected data.</summary>
internal static class LoginSite
{
    public static Task<WebApplication> StartAsync(Applications apps, params string[] settings) =>
        StartAsync(apps, builder => builder.AddGossip(), settings);

    /// <summary>Starts it without Gossip. The folder stands for the framework's default folder of one machine.</summary>
    public static Task<WebApplication> StartPlainAsync(Applications apps, string folder, string? name, params string[] settings) =>
        StartAsync(
            apps,
            builder => builder.Services
                .AddDataProtection(options => options.ApplicationDiscriminator = name ?? options.ApplicationDiscriminator)
                .PersistKeysToFileSystem(new DirectoryInfo(folder)),
            settings);

    public static IDataProtector Protector(this WebApplication app) => app.Services.GetDataProtector("stored data");

    public static void CopyKeys(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*.xml"))
        {
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)), overwrite: true);
        }
    }

    private static async Task<WebApplication> StartAsync(Applications apps, Action<WebApplicationBuilder> addKeys, string[] settings)
    {
        WebApplication app = apps.Build(
            builder =>
            {
                builder.Services.AddAntiforgery().AddDistributedMemoryCache().AddSession().AddAuthentication().AddCookie();
                addKeys(builder);
            },
            settings);
        app.UseSession();
        app.MapGet("/login", LogInAsync);
        app.MapGet("/user", (HttpContext context) => context.User.Identity?.Name ?? "");
        app.MapGet("/cart", (HttpContext context) => context.Session.GetString("cart") ?? "");
        app.MapGet("/form", (HttpContext context, IAntiforgery forms) => forms.GetAndStoreTokens(context).RequestToken);
        app.MapPost("/form", (HttpContext context, IAntiforgery forms) => forms.IsRequestValidAsync(context));
        await app.StartAsync().WaitAsync(Patience.Limit);
        return app;
    }

    private static async Task LogInAsync(HttpContext context)
    {
        context.Session.SetString("cart", "apples");
        await context.Session.CommitAsync();
        await context.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ann")], "password")));
    }
}
