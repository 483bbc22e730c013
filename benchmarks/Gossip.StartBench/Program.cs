using Gossip.StartBench;

if (args is ["application", string line])
{
    await Application.RunAsync(hasLine: line == "with");
    return 0;
}

return await Comparison.RunAsync(args);
