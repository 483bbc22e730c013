using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Security.Principal;

namespace Gossip.AspNetCore.Tests.Contexts;

/// <summary>Makes calls as <c>Main</c> or as a user's request, and records which of their ambient values other code finds.</summary>
internal sealed class ContextWitness
{
    private const string CallersActivity = "caller";

    private readonly AsyncLocal<string?> _tenant = new();
    private readonly CultureInfo _culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
    private readonly ConcurrentQueue<(string Who, Ambient Found)> _notes = [];

    private Ambient Current =>
        (ReferenceEquals(CultureInfo.CurrentCulture, _culture) ? Ambient.Culture : Ambient.None)
        | (_tenant.Value is null ? Ambient.None : Ambient.Tenant)
        | (Thread.CurrentPrincipal is null ? Ambient.None : Ambient.User)
        | (Activity.Current?.OperationName == CallersActivity ? Ambient.Activity : Ambient.None);

    /// <summary>Makes a call with a culture, an <see cref="AsyncLocal{T}"/> value and an activity.</summary>
    public async Task<T> AsMainAsync<T>(Func<Task<T>> call)
    {
        CultureInfo.CurrentCulture = _culture;
        _tenant.Value = "acme";
        using var activity = new Activity(CallersActivity);
        activity.Start();
        return await call();
    }

    /// <inheritdoc cref="AsMainAsync{T}"/>
    public Task AsMainAsync(Func<Task> call) => AsMainAsync(async () =>
    {
        await call();
        return true;
    });

    /// <summary>Makes a call with a user and an activity.</summary>
    public static async Task AsRequestAsync(Func<Task> call)
    {
        Thread.CurrentPrincipal = new GenericPrincipal(new GenericIdentity("alice"), ["admin"]);
        using var activity = new Activity(CallersActivity);
        activity.Start();
        await call();
    }

    public void Note(string who) => _notes.Enqueue((who, Current));

    /// <summary>Notes the context, and returns the result of a callback.</summary>
    public T Note<T>(string who, T result)
    {
        Note(who);
        return result;
    }

    public Task NoteAsync(string who) => Note(who, Task.CompletedTask);

    public Task WaitForAsync(string who) => Eventually.Async(() => _notes.Any(note => note.Who == who), $"a call of the {who}");

    /// <summary>Waits for a call of each, and checks all their calls so far.</summary>
    public async Task AssertAsync(Ambient expected, params string[] callees)
    {
        await Task.WhenAll(callees.Select(WaitForAsync));
        Assert.That(_notes.Where(note => callees.Contains(note.Who) && note.Found != expected).Distinct(), Is.Empty, $"Not {expected}.");
    }
}

/// <summary>What a <see cref="ContextWitness"/> has found.</summary>
[Flags]
internal enum Ambient
{
    None = 0,
    Culture = 1,
    Tenant = 2,
    User = 4,
    Activity = 8,

    /// <summary>All that <c>Main</c> has set, except its activity.</summary>
    OfStart = Culture | Tenant,
}
