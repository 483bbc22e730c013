namespace Shop;

/// <summary>Ends an instance when the front closes its standard input, which also happens if the front is killed.</summary>
internal static class EndWithFront
{
    /// <summary>Returns a token that is cancelled when the instance has to stop.</summary>
    public static CancellationToken Watch()
    {
        var ended = new CancellationTokenSource();

        // A read of the console cannot be cancelled, so it gets a thread that ends with the process.
        new Thread(WaitForFront) { IsBackground = true }.Start();
        return ended.Token;

        void WaitForFront()
        {
            Console.In.ReadToEnd();
            ended.Cancel();
        }
    }
}
