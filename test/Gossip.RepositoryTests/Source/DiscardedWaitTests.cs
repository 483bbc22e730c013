using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Gossip.RepositoryTests.Source;

/// <summary><c>RunUntil</c> returns false at its limit. A test that ignores this goes on from a state that it has not reached.</summary>
public sealed class DiscardedWaitTests
{
    private const string Wait = "RunUntil";

    [Test]
    public void No_test_ignores_a_wait_that_has_timed_out()
    {
        IEnumerable<string> faults =
            from path in Repository.Files("test", "*.cs")
            let source = Repository.Read(path)
            where source.Contains($"{Wait}(", StringComparison.Ordinal)
            from line in LinesThatIgnoreAWait(source)
            select $"{path}:{line}";

        Assert.That(faults, Is.Empty, $"Assert the result of {Wait}. If both are fine, write '_ =' below a comment that says why.");
    }

    [TestCase("cluster.RunUntil(done, limit);", true)]
    [TestCase("RunUntil(cluster, done);", true)]
    [TestCase("void Settle() => cluster.RunUntil(done, limit);", true)]
    [TestCase("_ = cluster.RunUntil(done, limit);", true)]
    [TestCase("// Both are fine.\n_ = cluster.RunUntil(done, limit);", false)]
    [TestCase("bool Settles() => cluster.RunUntil(done, limit);", false)]
    [TestCase("Assert.That(cluster.RunUntil(done, limit));", false)]
    [TestCase("simulator.RunUntilComplete(work);", false)]
    public void An_ignored_wait_is_found(string source, bool isFound) =>
        Assert.That(LinesThatIgnoreAWait(source).Any(), Is.EqualTo(isFound));

    private static IEnumerable<int> LinesThatIgnoreAWait(string source) =>
        from call in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().OfType<InvocationExpressionSyntax>()
        where call.Expression.GetLastToken().Text == Wait && IsIgnored(call)
        select call.GetLocation().GetLineSpan().StartLinePosition.Line + 1;

    private static bool IsIgnored(InvocationExpressionSyntax call) => call.Parent switch
    {
        ExpressionStatementSyntax => true,
        ArrowExpressionClauseSyntax { Parent: MethodDeclarationSyntax method } => $"{method.ReturnType}" == "void",
        ArrowExpressionClauseSyntax { Parent: LocalFunctionStatementSyntax function } => $"{function.ReturnType}" == "void",
        AssignmentExpressionSyntax { Left: IdentifierNameSyntax { Identifier.Text: "_" } } discard =>
            !discard.GetLeadingTrivia().Any(SyntaxKind.SingleLineCommentTrivia),
        _ => false,
    };
}
