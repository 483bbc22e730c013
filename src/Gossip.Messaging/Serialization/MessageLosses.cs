using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Gossip.Messaging.Serialization;

/// <summary>Why the default serializer loses data of a type.</summary>
internal enum LossCause
{
    /// <summary>It is a struct of which no member can be set.</summary>
    UnsettableStruct,

    /// <summary>Hot reload has changed its members since its formatter was made.</summary>
    HotReload,
}

/// <summary>A type whose data the default serializer loses.</summary>
internal sealed record Loss(Type Type, LossCause Cause);

/// <summary>
/// The losses that formatters have noticed in the messages or map values of one type. Like the formatters, this belongs to the process.
/// Each messenger that uses the type logs them, in <see cref="LossWarnings"/>.
/// </summary>
/// <param name="message">The declared type of the messages.</param>
internal sealed class MessageLosses(Type message)
{
    private readonly ConcurrentDictionary<Type, bool> _isRestored = [];
    private ImmutableHashSet<Loss> _found = [];

    public ImmutableHashSet<Loss> Found => Volatile.Read(ref _found);

    /// <summary>MessagePack also writes computed properties. A struct in those is no loss, because the receiver computes it.</summary>
    public void NoteUnsettableStruct(Type type)
    {
        if (_isRestored.GetOrAdd(type, static (part, root) => ObjectShape.FindRestoredTypes(root).Contains(part), message))
        {
            Add(new Loss(type, LossCause.UnsettableStruct));
        }
    }

    public void NoteEditedType(Type type) => Add(new Loss(type, LossCause.HotReload));

    private void Add(Loss loss) => ImmutableInterlocked.Update(ref _found, static (found, added) => found.Add(added), loss);
}
