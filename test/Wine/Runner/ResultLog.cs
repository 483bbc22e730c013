using NUnit.Framework.Interfaces;

namespace Gossip.WineRunner;

/// <summary>
/// Writes a line as each test starts and ends, so that a test that hangs can be named. A line has the event, the test and a remark,
/// separated by tabs. Indented lines follow a failure, with its details.
/// </summary>
internal sealed class ResultLog(TextWriter output) : ITestListener
{
    /// <inheritdoc />
    public void TestStarted(ITest test)
    {
        if (!test.IsSuite)
        {
            Write("Started", test, remark: "");
        }
    }

    /// <inheritdoc />
    public void TestFinished(ITestResult result)
    {
        if (result.Test.IsSuite && !HasOwnFailure(result))
        {
            return;
        }

        switch (result.ResultState.Status)
        {
            case TestStatus.Passed or TestStatus.Warning:
                Write("Passed", result.Test, Duration(result));
                break;
            case TestStatus.Skipped or TestStatus.Inconclusive:
                Write("Skipped", result.Test, result.Message);
                break;
            case TestStatus.Failed when WineGap.Behind(Failures(result)) is { } gap:
                Write("NotRun", result.Test, gap.Description, Details(result));
                break;
            default:
                Write("Failed", result.Test, Duration(result), Details(result));
                break;
        }
    }

    /// <summary>Writes the last line, without which the run counts as failed.</summary>
    public void RunEnded(ITestResult assembly) => Write("Ended", assembly.Test, Duration(assembly));

    /// <inheritdoc />
    public void TestOutput(TestOutput output)
    {
    }

    /// <inheritdoc />
    public void SendMessage(TestMessage message)
    {
    }

    /// <summary>Returns whether a suite has a failure that none of its tests reports.</summary>
    private static bool HasOwnFailure(ITestResult suite) =>
        suite.ResultState.Status == TestStatus.Failed && (suite.ResultState.Site == FailureSite.TearDown || !suite.HasChildren);

    private static string[] Failures(ITestResult result) => result.AssertionResults.Count > 0
        ? [.. result.AssertionResults.Select(assertion => $"{assertion.Message}\n{assertion.StackTrace}")]
        : [$"{result.Message}\n{result.StackTrace}"];

    private static string Duration(ITestResult result) => $"{result.Duration:0.0} s";

    private static string Details(ITestResult result) => $"\n{result.Message}\n{result.StackTrace}\n{result.Output}".TrimEnd();

    private static string OneField(string text) => string.Concat(text.Select(letter => char.IsControl(letter) ? ' ' : letter));

    private void Write(string happened, ITest test, string remark, string details = "") =>
        output.Write($"{happened}\t{OneField(test.FullName)}\t{OneField(remark)}{details.ReplaceLineEndings("\n    ")}\n");
}
