using ActorBroker.Diagnosis;

namespace ActorBroker.Tests.Diagnosis;

public sealed class HealthVerdictTests
{
    private static readonly Finding Down = Finding.Problem("broker 3 is down", "Start it") with { Outage = new(OutageKind.Down, 3) };
    private static readonly Finding Leaderless = Finding.Problem("a partition has no leader", "Elect one") with { Because = [3] };

    [Fact]
    public void The_most_specific_cause_replaces_the_other_guesses_and_takes_their_consequences()
    {
        var cookie = Finding.Problem("node 3 has another cookie", "Correct it") with { Outage = new(OutageKind.Rejected, 3) };
        var unreported = Finding.Warning("node 3 did not report", "Start it") with { Outage = new(OutageKind.Unreported, 3) };

        var verdict = Assert.Single(HealthVerdict.Of([Leaderless, Down, unreported, cookie]));

        Assert.Equal("node 3 has another cookie. A partition has no leader. Correct it.", $"{verdict}");
    }

    [Fact]
    public void A_consequence_remains_a_finding_unless_all_its_nodes_are_explained() =>
        Assert.Equal(2, HealthVerdict.Of([Leaderless with { Because = [2, 3] }, Down]).Length);

    [Fact]
    public void A_wrong_address_does_not_explain_a_partition_without_a_leader() =>
        Assert.Equal(2, HealthVerdict.Of([Leaderless, Down with { Outage = new(OutageKind.Address, 3) }]).Length);

    [Fact]
    public void A_cause_is_as_severe_as_its_worst_consequence()
    {
        var slow = Finding.Warning("broker 3 has a slow disk", "Check it") with { Outage = new(OutageKind.Disk, 3) };

        Assert.Equal(FindingLevel.Problem, Assert.Single(HealthVerdict.Of([slow, Leaderless])).Level);
    }

    [Fact]
    public void A_current_fault_precedes_advice_on_settings_and_the_checks_that_did_not_run()
    {
        Finding[] findings = [.. Enum.GetValues<FindingRank>().Select(static rank => Finding.Warning($"{rank}", "") with { Rank = rank })];

        Assert.Equal(["Cause", "Normal", "Advisory", "Unchecked"], HealthVerdict.Of(findings).Select(static finding => finding.What));
    }
}
