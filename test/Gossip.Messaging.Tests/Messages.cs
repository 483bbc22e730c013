namespace Gossip.Messaging.Tests;

// Tests of several folders send these. The full name of a request's type is its name on the wire.
public sealed record Price(string Product, decimal Amount);

public sealed record Question(int Number);
