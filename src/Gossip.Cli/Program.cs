using Gossip.Cli;
using Gossip.Cli.Output;

using var console = new ConsoleSetup(new WindowsConsole(), OperatingSystem.IsWindows(), Console.IsOutputRedirected);
using var stop = new StopRequests();
using var signals = new TerminationSignals(stop);
return await GossipCommand.RunAsync(args, CommandStreams.Standard(), stop, TimeProvider.System);
