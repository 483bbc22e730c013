using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Checks;

/// <summary>The truth about one key: all its writes, and which of them a read may show.</summary>
internal sealed class Key(string name)
{
    private readonly RegularRegister _register = new();
    private readonly List<Write> _writes = [];

    public string Name => name;

    /// <summary>The highest write that has returned.</summary>
    public Write? Latest => _register.Latest == 0 ? null : _writes[_register.Latest - 1];

    public Write Begin(Instance writer, bool isRemoval)
    {
        _writes.Add(new Write(this, _register.BeginWrite(), writer, isRemoval));
        return _writes[^1];
    }

    public void End(Write write) => _register.EndWrite(write.Number);

    /// <summary>Returns whether a read that began after a write had returned may show a value, or no entry.</summary>
    public bool Allows(int? value, Write latest) => value is { } number
        ? _register.Allows(number, latest.Number)
        : _writes.Exists(write => write.IsRemoval && _register.Allows(write.Number, latest.Number));

    public Write WriteOf(int value) => _writes[value - 1];

    public Instance WriterOf(int value) => WriteOf(value).Writer;

    /// <summary>Looks into the memory of an instance, whether or not that serves.</summary>
    public int? ValueAt(Instance instance) =>
        instance.Copy is { } copy && copy.TryGetValue(name, out ReadOnlyMemory<byte> value) && value.Length == sizeof(int)
            ? BitConverter.ToInt32(value.Span)
            : null;
}

/// <summary>A write, whose value is its number.</summary>
internal sealed class Write(Key key, int number, Instance writer, bool isRemoval)
{
    public Key Key => key;

    public int Number => number;

    public Instance Writer => writer;

    public bool IsRemoval => isRemoval;

    public double Returned { get; private set; }

    /// <summary>The instances that have been seen to have it.</summary>
    public HashSet<Instance> Holders { get; } = [writer];

    /// <summary>
    /// Returns whether an instance has it, or a concurrent write. A copy without the key may never have had it, so only the moment of a
    /// removal counts.
    /// </summary>
    public bool IsAt(Instance instance) => isRemoval
        ? Holders.Contains(instance)
        : key.ValueAt(instance) is { } value && key.Allows(value, this) && IsOnItsSide(value);

    /// <summary>Notes which instances have it, or a concurrent write, now that it has returned.</summary>
    public void Return(double time, IEnumerable<Instance> running)
    {
        Returned = time;
        Holders.UnionWith(running.Where(Holds));

        // What a paused instance has in place of this write is its own, which has not returned. An earlier write can still replace that.
        bool Holds(Instance other) => other.Clock.IsPaused
            ? key.ValueAt(other) == number
            : (other.Serves || key.ValueAt(other) is not null) && key.Allows(key.ValueAt(other), this);
    }

    public override string ToString() => $"{key.Name}={(isRemoval ? $"none({number})" : $"{number}")}";

    /// <summary>A concurrent write on the other side of a partition has not replaced this one.</summary>
    private bool IsOnItsSide(int value) =>
        Holders.Contains(key.WriterOf(value)) || Holders.Any(holder => !holder.HasEnded && key.ValueAt(holder) == value);
}
