using Gossip.Cli.Output;
using Gossip.Laboratory.Production;
using Spectre.Console;

namespace Gossip.Cli.Simulate.Production;

/// <summary>Simulates clusters in production and reports what users would have noticed.</summary>
internal static class ProductionSession
{
    /// <summary>Runs the simulation that the options describe.</summary>
    /// <returns>An <see cref="ExitCode"/>: a failure if a promise was broken.</returns>
    public static int Run(SimulateOptions options, CommandStreams streams, CancellationToken stopping)
    {
        ProductionPlan plan = options.Production!;
        plan = plan with
        {
            Seed = options.Seed,
            Nodes = options.Nodes ?? plan.Nodes,
            Duration = options.Minutes is { } minutes ? TimeSpan.FromMinutes(minutes) : plan.Duration,
        };
        ProductionReport report = streams.IsTerminal && !options.Json
            ? ShowProgress(Consoles.Create(streams), progress => ProductionYear.Run(plan, progress, stopping))
            : ProductionYear.Run(plan, cancellationToken: stopping);
        if (options.Json)
        {
            ProductionJson.Write(plan, report, streams.Output);
        }
        else
        {
            ProductionSummary.Write(plan, report, Consoles.Create(streams));
        }

        return report.Broken.Count == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    private static T ShowProgress<T>(IAnsiConsole console, Func<Action<double>, T> work) => console.Progress()
        .AutoClear(true)
        .Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn())
        .Start(context =>
        {
            ProgressTask task = context.AddTask("running", maxValue: 1);
            return work(done => task.Value = done);
        });
}
