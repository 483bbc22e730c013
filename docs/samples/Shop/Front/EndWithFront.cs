namespace Shop;

/// <summary>Ends an instance when the front closes its standard input, which also happens if the front is killed.</summary>
internal sealed class EndWithFront(IHostApplicationLifetime host) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        // A read of the console cannot be cancelled, so it gets a thread that ends with the process.
        new Thread(WaitForFront) { IsBackground = true }.Start();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void WaitForFront()
    {
        Console.In.ReadToEnd();
        host.StopApplication();
    }
}
