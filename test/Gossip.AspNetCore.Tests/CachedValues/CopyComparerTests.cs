using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Gossip.AspNetCore.CachedValues;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>When a copy equals its original.</summary>
public sealed class CopyComparerTests
{
    private static readonly Dictionary<string, (object? Original, object? Copy)> Equal = new()
    {
        ["nothing"] = (null, null),
        ["nested objects"] = (new Box(Tariff.Of(1)), new Box(Tariff.Of(1))),
        ["an array and a list"] = (new[] { 1, 2 }, new List<int>(100) { 1, 2 }),
        ["a collection expression and a list"] = ((IReadOnlyList<int>)[1, 2], new List<int> { 1, 2 }),
        ["dictionaries of other capacities"] = (new Dictionary<string, int>(100) { ["a"] = 1 }, new Dictionary<string, int> { ["a"] = 1 }),
        ["immutable arrays"] = (ImmutableArray.Create(1), ImmutableArray.Create(1)),
        ["addresses"] = (new Uri("http://shop/a"), new Uri("http://shop/a")),
        ["cycles"] = (Cycle(), Cycle()),
    };

    private static readonly Dictionary<string, (object? Original, object? Copy)> Different = new()
    {
        ["a lost object"] = (new Box("a"), new Box(null)),
        ["a field that Equals ignores"] = (new Box(Tariff.Of(1)), new Box(Tariff.Of(2))),
        ["a lost subclass"] = (new Subclass(1), new Box(1)),
        ["a field of the base class"] = (new Subclass(1), new Subclass(2)),
        ["another type of number"] = (new Box(1), new Box(1L)),
        ["a lost item"] = (new[] { 1, 2 }, new List<int> { 1 }),
        ["other bytes"] = (new byte[] { 1 }, new byte[] { 2 }),
        ["a reversed stack"] = (new Stack<int>([1, 2]), new Stack<int>([2, 1])),
        ["a lost comparer"] = (new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "a" }, new HashSet<string> { "a" }),
        ["a lost kind of time"] = (new DateTime(1, DateTimeKind.Utc), new DateTime(1, DateTimeKind.Unspecified)),
        ["a later item of an inline array"] = (Inline(1), Inline(2)),
    };

    private static IEnumerable<string> EqualCases => Equal.Keys;

    private static IEnumerable<string> DifferentCases => Different.Keys;

    [Test]
    public void A_copy_with_the_same_content_is_equal([ValueSource(nameof(EqualCases))] string name) =>
        Assert.That(CopyComparer.FindDifference(Equal[name].Original, Equal[name].Copy), Is.Null);

    [Test]
    public void A_copy_that_could_behave_differently_differs([ValueSource(nameof(DifferentCases))] string name) =>
        Assert.That(CopyComparer.FindDifference(Different[name].Original, Different[name].Copy), Does.Contain("differs"));

    [Test]
    public void A_native_program_trusts_only_the_bytes_of_a_plain_struct()
    {
        Assert.That(CopyComparer.FindDifferenceNatively((1, 2), (1, 2)), Is.Null);
        Assert.That(CopyComparer.FindDifferenceNatively((1, 2), (1, 0)), Does.Contain("differs"));
        Assert.That(CopyComparer.FindDifferenceNatively(Tariff.Of(1), Tariff.Of(1)), Does.Contain("native"));
    }

    private static Box Cycle()
    {
        var box = new Box(null);
        box.Content = new Box(box);
        return box;
    }

    private static Pair Inline(int second)
    {
        Pair pair = default;
        pair[1] = second;
        return pair;
    }

    [InlineArray(2)]
    private struct Pair
    {
        private int _first;
    }

    private class Box(object? content)
    {
        public object? Content { get; set; } = content;
    }

    private sealed class Subclass(object content) : Box(content);
}
