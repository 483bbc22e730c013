namespace Gossip.ChaosTests.Platforms;

/// <summary>The application in the folder Site, as it was built with the tests.</summary>
internal static class SiteProgram
{
    private static readonly string s_dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
    private static readonly string s_source = Path.Combine(Repository.Root, "test", "Gossip.ChaosTests", "Site");

    /// <summary>Where it was built.</summary>
    public static string Folder { get; } = Path.Combine(s_source, Path.GetRelativePath(Path.Combine(s_source, ".."), AppContext.BaseDirectory));

    public static string Assembly => Path.Combine(Folder, "Site.dll");

    /// <summary>What starts it on this system.</summary>
    public static string[] CommandLine => [s_dotnet, Assembly];

    /// <summary>The arguments that every instance gets.</summary>
    public static string[] Arguments =>
    [
        "--hostBuilder:reloadConfigOnChange=false", "--Logging:Console:FormatterName=simple", "--Logging:Console:FormatterOptions:SingleLine=true",
        "--Logging:LogLevel:Microsoft.AspNetCore=None",
    ];
}
