using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.SignalR.Tests;

/// <summary>A connection without a web server, for tests that call a lifetime manager as SignalR does. Its messages have one text each.</summary>
internal sealed class PipeClient : HubConnectionContext, IInvocationBinder
{
    private readonly PipeReader _written;

    public PipeClient(string id, string? user = null)
        : this(id, new Pipe()) => UserIdentifier = user;

    private PipeClient(string id, Pipe output)
        : base(new DefaultConnectionContext(id) { Transport = new Duplex(new Pipe().Reader, output.Writer) }, new(), NullLoggerFactory.Instance) =>
        (_written, Protocol) = (output.Reader, new JsonHubProtocol());

    /// <summary>Whether writing to it throws.</summary>
    public bool IsBroken { get; init; }

    public override ValueTask WriteAsync(SerializedHubMessage message, CancellationToken cancellationToken = default) =>
        IsBroken ? throw new IOException("broken") : base.WriteAsync(message, cancellationToken);

    /// <summary>The next message that was written to it.</summary>
    public async Task<InvocationMessage> NextAsync()
    {
        using var deadline = new CancellationTokenSource(Patience.Limit);
        while (true)
        {
            ReadOnlySequence<byte> bytes = (await _written.ReadAsync(deadline.Token)).Buffer;
            bool isWhole = Protocol.TryParseMessage(ref bytes, this, out HubMessage? message);
            _written.AdvanceTo(bytes.Start, isWhole ? bytes.Start : bytes.End);
            if (isWhole)
            {
                return (InvocationMessage)message!;
            }
        }
    }

    /// <summary>The texts before this one.</summary>
    public async Task<List<string>> UntilAsync(string end)
    {
        var texts = new List<string>();
        while ((await NextAsync()).Arguments is [string text] && text != end)
        {
            texts.Add(text);
        }

        return texts;
    }

    /// <summary>Asserts that no message waits.</summary>
    public void AssertSilent() => Assert.That(_written.TryRead(out _), Is.False);

    IReadOnlyList<Type> IInvocationBinder.GetParameterTypes(string methodName) => [typeof(string)];

    Type IInvocationBinder.GetReturnType(string invocationId) => throw new NotSupportedException();

    Type IInvocationBinder.GetStreamItemType(string streamId) => throw new NotSupportedException();

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
