using System.Text.RegularExpressions;

namespace Architecture.Tests;

public sealed partial class AlertPageTests
{
    [Fact]
    public void Every_alert_has_a_section_in_the_troubleshooting_page()
    {
        var alerts = Alert().Matches(File.ReadAllText(Path.Combine(Checkout.Root, "deploy/prometheus/alerts.yml")));
        var page = File.ReadAllLines(Path.Combine(Checkout.Root, "docs/operations/troubleshooting.md"));

        Assert.NotEmpty(alerts);
        Assert.Empty(alerts.Select(static alert => $"### {alert.Groups[1].Value}").Except(page));
    }

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex Alert();
}
