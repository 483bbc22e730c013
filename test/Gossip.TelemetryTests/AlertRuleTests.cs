namespace Gossip.TelemetryTests;

/// <summary>What docs/prometheus-alerts.yml tells an operator.</summary>
internal sealed class AlertRuleTests
{
    private const string Node =
        "{{ or $labels.otel_scope_gossip_node $labels.scope_attributes_gossip_node $labels.instance $labels.service_instance_id }} ";

    [Test]
    public void Each_alert_has_a_severity_and_a_summary_that_names_the_node()
    {
        Assert.That(AlertRules.All.Select(rule => rule.Severity), Is.Not.Empty.And.All.AnyOf("critical", "warning"));
        Assert.That(AlertRules.All.Select(rule => rule.Summary), Has.All.StartsWith(Node));
    }

    [Test]
    public void The_manual_names_each_alert_once()
    {
        IEnumerable<string[]> rows = new DocumentationPage("docs/operations/operating.md").RowsOf("alert");

        Assert.That(rows.Select(row => row[0].Trim('`')), Is.EquivalentTo(AlertRules.All.Select(rule => rule.Name)));
    }
}
