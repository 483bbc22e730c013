using Gossip.StartBench;

if (args is ["application", string line])
{
    await Application.RunAsync(hasLine: line == "with");
    return 0;
}

if (args is ["cache-reader", string kind])
{
    await CacheReader.RunAsync(kind);
    return 0;
}

return args is ["hits", .. var options] ? await CacheHits.CompareAsync(options) : await Comparison.RunAsync(args);
