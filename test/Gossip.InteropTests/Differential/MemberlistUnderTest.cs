using System.Net;
using System.Text.Json;

namespace Gossip.InteropTests.Differential;

/// <summary>A node of hashicorp/memberlist in its own process. It answers each step when it has finished with it.</summary>
internal sealed class MemberlistUnderTest(ChildProcess process) : IAsyncDisposable
{
    private int _answers;
    private int _health;

    public static async Task<MemberlistUnderTest> StartAsync() => new(await MemberlistProgram.StartAsync(["--scripted"]));

    /// <summary>Replaces the node with one that knows only itself.</summary>
    public Task RestartAsync() => AskAsync($"start {Cast.Self} {Cast.SelfAddress.Address} {Cast.SelfAddress.Port}");

    public Task<Outcome> ApplyAsync(Update update) =>
        AskAsync($"{(update.Carrier == Carrier.Packet ? "packet" : "stream")} {Convert.ToBase64String(WireFormat.Encode(update))}");

    public ValueTask DisposeAsync() => process.DisposeAsync();

    private static string ReadEvent(JsonElement change) => Outcome.Event(
        change.GetProperty("event").GetString()!,
        change.GetProperty("name").GetString()!,
        IPEndPoint.Parse(change.GetProperty("address").GetString()!),
        change.GetProperty("meta").GetBytesFromBase64());

    private async Task<Outcome> AskAsync(string command)
    {
        await process.WriteLineAsync(command);
        string line = await process.Output.WaitForAsync(_ => true, Patience.Limit, $"memberlist answers '{command}'", _answers++);
        using var document = JsonDocument.Parse(line);
        JsonElement answer = document.RootElement;
        int healthBefore = _health;
        _health = answer.GetProperty("health").GetInt32();
        return new Outcome(
            WireFormat.DecodeState(answer.GetProperty("state").GetBytesFromBase64()) ?? throw new AssertionException($"No state: {line}"),
            [.. answer.GetProperty("events").EnumerateArray().Select(ReadEvent)],
            WireFormat.DecodeGossip(answer.GetProperty("gossip").EnumerateArray().Select(packet => packet.GetBytesFromBase64())),
            _health - healthBefore);
    }
}
