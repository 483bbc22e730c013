using System.CommandLine;
using Gossip.SimulationBench;

var kernel = new Command("kernel", "What a timer, a tick of an actor and a packet cost the simulator.");
kernel.SetAction(_ => KernelCosts.Print());

var largest = new Option<int>("--largest") { Description = "Leaves out clusters with more nodes than this.", DefaultValueFactory = _ => 1_000 };
var crashes = new Command("crashes", "How soon members know that a process has ended, in virtual time.") { largest };
crashes.SetAction(parsed => CrashTimes.Print(parsed.GetValue(largest)));

var waves = new Command("waves", "What it costs each node when a cluster forms in four waves. 5,000 nodes need 12 GB of memory.") { largest };
waves.SetAction(parsed => WaveCosts.Print(parsed.GetValue(largest)));

var slow = new Command("slow-networks", "How soon failures are known, and how often a member is falsely suspected, over long round trips.");
slow.SetAction(_ => SlowNetworks.Print());

var roundTrips = new Option<int[]>("--round-trips")
{
    Description = "In milliseconds.",
    DefaultValueFactory = _ => [1, 10, 80],
    AllowMultipleArgumentsPerToken = true,
};
var line = new Command("line", "How much of a line each way to send can use, by size and round trip.") { roundTrips };
line.SetAction(parsed => LineShares.Print(parsed.GetRequiredValue(roundTrips)));

return new RootCommand("Measurements in the simulator.") { kernel, crashes, waves, slow, line }.Parse(args).Invoke();
