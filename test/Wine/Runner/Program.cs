using System.Reflection;
using System.Xml.Linq;
using Gossip.WineRunner;
using NUnit;
using NUnit.Framework.Api;
using NUnit.Framework.Internal;

if (args is not [string assembly, ("quick" or "medium") and string level, string pattern])
{
    Console.Error.WriteLine("Write WineRunner.dll TESTS.dll quick|medium PATTERN.");
    return 2;
}

var filter = new XElement("filter", level == "medium" ? With("Medium") : Without("Medium"), Without("Long"), Without("Exhaustive"));
if (pattern.Length > 0)
{
    filter.Add(new XElement("test", new XAttribute("re", "1"), pattern));
}

// NUnit replaces Console.Out during a run, so the log takes it first.
var log = new ResultLog(Console.Out);
var runner = new NUnitTestAssemblyRunner(new DefaultTestAssemblyBuilder());
runner.Load(
    Assembly.LoadFrom(assembly),
    new Dictionary<string, object> { [FrameworkPackageSettings.WorkDirectory] = Environment.CurrentDirectory });
log.RunEnded(runner.Run(log, TestFilter.FromXml(filter.ToString())));

// A thread that a test has left behind must not keep the process.
Environment.Exit(0);
return 0;

static XElement With(string category) => new("cat", category);

static XElement Without(string category) => new("not", With(category));
