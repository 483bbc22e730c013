using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>The truth about one key: all its writes, and which of them a read may show.</summary>
internal sealed class Key(string name)
{
    private readonly RegularRegister _register = new();
    private readonly List<Write> _writes = [];

    public string Name => name;

    public IReadOnlyList<Write> Writes => _writes;

    /// <summary>The highest write that has returned.</summary>
    public Write? Latest => _register.Latest == 0 ? null : _writes[_register.Latest - 1];

    public Write Begin(Instance writer, bool isRemoval, double now)
    {
        _writes.Add(new Write(this, _register.BeginWrite(), writer, isRemoval) { Began = now });
        return _writes[^1];
    }

    public void End(Write write) => _register.EndWrite(write.Number);

    /// <summary>Returns whether a read that began after a write had returned may show a value, or no entry.</summary>
    public bool Allows(int? value, Write latest) => value is { } number
        ? _register.Allows(number, latest.Number)
        : _writes.Exists(write => write.IsRemoval && _register.Allows(write.Number, latest.Number));

    public Write WriteOf(int value) => _writes[value - 1];
}

/// <summary>A write, whose value is its number.</summary>
internal sealed class Write(Key key, int number, Instance writer, bool isRemoval)
{
    public Key Key => key;

    public int Number => number;

    public Instance Writer => writer;

    public bool IsRemoval => isRemoval;

    public double Began { get; init; }

    public double Returned { get; set; }

    /// <summary>The instances that must have it, and since when: see <see cref="Copies"/>.</summary>
    public Dictionary<Instance, double> Holders { get; } = [];

    /// <summary>The running instances that a fault had parted from its writer when it returned, and since when.</summary>
    public Dictionary<Instance, double> KeptFrom { get; } = [];

    public bool IsAt(Instance instance) => Holders.ContainsKey(instance);

    /// <summary>Returns whether an instance had to have it when it returned.</summary>
    public bool ReturnedWith(Instance instance) => Holders.TryGetValue(instance, out double since) && since <= Returned;

    public override string ToString() => $"{key.Name}={(isRemoval ? $"none({number})" : $"{number}")}";
}
