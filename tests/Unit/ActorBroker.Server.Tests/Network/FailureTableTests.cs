using ActorBroker.Model.Figures;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Tests.Network;

public sealed class FailureTableTests
{
    private static readonly FailingClient Shipper = new(ClientFailureKind.Produce, "10.0.0.7", "User:app", "syslog", "InvalidRecord");

    private readonly ManualTime time = new();
    private readonly FailureTable table;

    public FailureTableTests() => table = new(300_000, time);

    [Fact]
    public void A_client_is_listed_from_its_third_failure_until_the_window_has_passed()
    {
        Fail(2);
        Assert.Empty(table.List());

        table.Add(Shipper with { ClientId = "another-instance" });
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.Equal(Shipper with { ClientId = "another-instance", Count = 3, QuietMs = 300_000 }, Assert.Single(table.List()));

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(table.List());
        Fail(1);
        Assert.Empty(table.List());
    }

    [Fact]
    public void One_failure_is_enough_if_the_client_cannot_notice_it()
    {
        table.Add(Shipper, new FailureRule(IsSilent: true));

        Assert.Single(table.List());
    }

    [Fact]
    public void A_failure_is_logged_immediately_and_then_once_a_minute()
    {
        Assert.Equal([1, 0, 0], Fail(3));

        time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal([4, 0], Fail(2));
    }

    [Fact]
    public void A_failure_that_is_normal_for_a_moment_counts_only_if_it_lasts_and_its_cause_remains()
    {
        var isCured = false;
        var rule = new FailureRule(MinDurationMs: 10_000, Recheck: failure => isCured ? null : failure);
        Assert.Equal([0, 0, 0], Fail(3, rule));
        Assert.Empty(table.List());

        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal([4], Fail(1, rule));
        Assert.Single(table.List());

        isCured = true;
        Assert.Empty(table.List());
    }

    [Fact]
    public void A_flood_of_different_failures_is_bounded_and_does_not_hide_a_repeated_one()
    {
        Fail(3);

        for (var number = 0; number < 10 * FailureTable.MaxEntries; number++)
        {
            table.Add(Shipper with { Subject = $"topic-{number}" }, new FailureRule(IsSilent: true));
        }

        Assert.Equal(FailureTable.MaxEntries, table.List().Count);
        Assert.Contains(table.List(), static client => client.Subject == "syslog");
    }

    private long[] Fail(int count, FailureRule rule = default) => [.. Enumerable.Range(0, count).Select(_ => table.Add(Shipper, rule))];
}
