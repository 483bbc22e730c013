namespace Gossip.TransportConformance.Running;

/// <summary>One end of a stream under test. Reads and writes fail the check if they take too long.</summary>
internal sealed class CheckedStream(CheckRun run, Stream stream)
{
    /// <summary>Names the usual cause of bytes that do not arrive.</summary>
    public const string WithoutFlush = "without a flush (a node never flushes a stream)";

    public Stream Stream => stream;

    public Task WriteAsync(byte[] bytes) =>
        run.WithinAsync($"{bytes.Length:N0} bytes to be written", token => stream.WriteAsync(bytes, token).AsTask());

    /// <summary>Writes in chunks of various sizes, so that they do not match the sizes of the reads.</summary>
    public Task WriteInChunksAsync(byte[] bytes) => run.WithinAsync($"{bytes.Length:N0} bytes to be written in chunks", async token =>
    {
        int chunk = 1;
        for (int offset = 0; offset < bytes.Length; offset += chunk)
        {
            chunk = Math.Min((chunk * 3 % 60_013) + 1, bytes.Length - offset);
            await stream.WriteAsync(bytes.AsMemory(offset, chunk), token);
        }
    });

    /// <summary>Fails unless exactly these bytes are read next.</summary>
    public async Task ExpectAsync(byte[] bytes)
    {
        byte[] actual = new byte[bytes.Length];
        await run.WithinAsync(
            $"{bytes.Length:N0} bytes to arrive {WithoutFlush}", token => stream.ReadExactlyAsync(actual, token).AsTask());
        string expected = $"{bytes.Length:N0} bytes to be read as they were written";
        int same = bytes.AsSpan().CommonPrefixLength(actual);
        run.Expect(same == bytes.Length, expected, $"they differ from byte {same:N0} on");
    }

    /// <summary>Fails unless the stream has ended.</summary>
    public async Task ExpectEndAsync()
    {
        int length = await run.WithinAsync("the end of the stream to be read", token => stream.ReadAsync(new byte[1], token).AsTask());
        run.Expect(length == 0, "the end of the stream to be read", "there was another byte");
    }

    public Task DisposeAsync() => run.WithinAsync("the stream to be disposed", _ => stream.DisposeAsync().AsTask());
}
