using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Gossip.RepositoryTests.Source;

/// <summary>
/// A filter that asks a token lets every failure escape during a shutdown: <c>catch (Exception e) when (!token.IsCancellationRequested)</c>. A loop that
/// ends so is reported as a crash. Catch first, then check the token; only a cancellation itself may be told apart by a filter.
/// </summary>
public sealed class CatchFilterTests
{
    private const string Allowed = "is not OperationCanceledException || ";

    [Test]
    [Category("Medium")]
    public void Only_a_cancellation_is_caught_depending_on_a_token()
    {
        string[] faults =
        [
            .. from path in Repository.Files("src", "*.cs")
               from fault in FaultsOf(Repository.Read(path))
               select $"{path}: {fault}",
        ];

        Assert.That(faults, Is.Empty);
    }

    [TestCase("catch (Exception) when (!token.IsCancellationRequested) { }", 1)]
    [TestCase("catch (IOException e) when (e.HResult == 1 && !token.IsCancellationRequested) { }", 1)]
    [TestCase("catch (Exception e) when (e is OperationCanceledException or IOException && !token.IsCancellationRequested) { }", 1)]
    [TestCase("catch (Exception e) when (e is not OperationCanceledException || !token.IsCancellationRequested) { }", 0)]
    [TestCase("catch (OperationCanceledException) when (!token.IsCancellationRequested) { }", 0)]
    [TestCase("catch (Exception) { if (token.IsCancellationRequested) { return; } }", 0)]
    public void A_filter_that_lets_failures_escape_is_found(string clause, int faults) =>
        Assert.That(FaultsOf("class C { void M() { try { } " + clause + " } }").Count(), Is.EqualTo(faults));

    private static IEnumerable<string> FaultsOf(string source) =>
        from clause in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().OfType<CatchClauseSyntax>()
        where clause.Filter is { } filter && $"{filter}".Contains("IsCancellationRequested", StringComparison.Ordinal)
        where clause.Declaration?.Type.ToString() is not (nameof(OperationCanceledException) or nameof(TaskCanceledException))
        where !$"{clause.Filter}".Contains(Allowed, StringComparison.Ordinal)
        select $"line {clause.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {clause.Declaration} {clause.Filter}";
}
