using Gossip.ClusterBench.Machines;

// One node as users run it, or a program that only waits, and never loads Gossip. "Gossip.ClusterBench machines" reads their memory.
switch (args)
{
    case ["member", string address, string seed]:
        await MachineNode.RunAsync(address, seed);
        return 0;
    case ["empty"]:
        Console.ReadLine();
        return 0;
    default:
        Console.Error.WriteLine("Give 'member ADDRESS SEED' or 'empty'. Usually 'Gossip.ClusterBench machines' starts this program.");
        return 2;
}
