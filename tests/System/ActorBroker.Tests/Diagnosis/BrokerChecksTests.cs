using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Protocol;
using NodeHealthEntry = ActorBroker.Model.Configs.NodeHealthEntry;

namespace ActorBroker.Tests.Diagnosis;

public sealed class BrokerChecksTests
{
    private const string Healthy = "1:1:Healthy:False:0:Confirmed";

    [Theory]
    [InlineData("2:14200:Hung:True:0:Confirmed", FindingLevel.Problem, "broker 2 has a hung disk, with a sync latency of 14.2 s")]
    [InlineData("2:400:Slow:True:0:Confirmed", FindingLevel.Warning, "400 ms. It is demoted, and the other brokers serve")]
    [InlineData("2:400:Slow:False:0:Confirmed", FindingLevel.Warning, "It is not demoted, so writes")]
    [InlineData("2:1:Healthy:True:0:Confirmed", FindingLevel.Warning, "broker 2 is demoted because its disk was slow or hung")]
    [InlineData("2:1:Healthy:False:691200000:Wrong", FindingLevel.Problem, "the clock of broker 2 is 8 days ahead of")]
    [InlineData("2:1:Healthy:False:-6500:Wrong:later", FindingLevel.Problem, "the clock of broker 2 is 6.5 s behind")]
    [InlineData("2:1:Healthy:False:0:Unconfirmed", FindingLevel.Warning, "the clock of broker 2 is not confirmed")]
    public void A_finding_names_the_broker_and_the_cause(string entry, FindingLevel level, string text)
    {
        var finding = Assert.Single(Judge($"{Healthy},{entry}", 1, 3));

        Assert.Equal((level, 2), (finding.Level, finding.Broker));
        Assert.Contains(text, finding.What);
    }

    [Fact]
    public void A_demoted_broker_that_stays_in_an_isr_is_reported_with_the_partition() => Assert.EndsWith(
        "writes to 1 partition(s) still wait for it, including orders-0", Assert.Single(Judge("2:400:Slow:True:0:Confirmed", 1, 2)).What);

    [Fact]
    public void Equally_slow_brokers_are_all_reported() => Assert.Equal(
        2, Judge("1:400:Slow:False:0:Confirmed,2:400:Slow:False:0:Confirmed", 1, 2).Count(one => one.What.EndsWith("are slow too")));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("2:fast")]
    [InlineData(Healthy)]
    public void A_missing_unreadable_or_healthy_entry_has_no_findings(string? entry) => Assert.Empty(Judge(entry, 1, 2, 3));

    [Fact]
    public void The_entry_keeps_its_format()
    {
        const string Entry = $"{Healthy},2:400:Slow:True:-3:Wrong";

        Assert.Equal(Entry, NodeHealthEntry.Format(NodeHealthEntry.Parse(Entry)));
    }

    private static IEnumerable<Finding> Judge(string? entry, params int[] isr) => BrokerChecks.Judge(
        [.. NodeHealthEntry.Parse(entry)],
        [new TopicDescription("orders", Guid.Empty, false, [new(0, 1, 0, [1, 2, 3], isr, [], ErrorCode.None)], ErrorCode.None)]);
}
