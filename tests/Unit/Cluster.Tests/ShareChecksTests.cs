using ActorBroker.FaultHarness.Checkers;

namespace ActorBroker.Faults.Tests;

/// <summary>What is found in histories of one share group and one partition with one record, which may be delivered three times.</summary>
public sealed class ShareChecksTests
{
    private static readonly WriteId Written = new(1, 0);
    private readonly ShareHistory history = new(["left"]) { Stored = [[new StoredRecord(Written, Fate.Open)]] };
    private readonly ShareGroupHistory group = new("group", deliveryLimit: 3);

    public ShareChecksTests()
    {
        group.Lags[0] = 0;
        history.Groups.Add(group);
    }

    [Fact]
    public void A_record_may_be_given_back_and_then_accepted()
    {
        Deliver(1, 0, 10).Confirm(new(Decision.Released, 20, 30));
        Deliver(2, 31, 40).Confirm(new(Decision.Accepted, 50, 60));

        Expect();
    }

    [Fact]
    public void A_record_that_is_done_is_not_delivered_again()
    {
        Deliver(1, 0, 10).Confirm(new(Decision.Accepted, 20, 30));
        Deliver(2, 31, 40);

        Expect(ViolationKind.DeliveredAgain);
    }

    [Fact]
    public void What_was_on_its_way_while_a_record_was_accepted_may_come_late()
    {
        Deliver(1, 5, 40);
        Deliver(2, 6, 10).Confirm(new(Decision.Accepted, 20, 30));

        Expect();
    }

    [Fact]
    public void Whoever_lost_a_record_that_is_done_may_be_told_so()
    {
        Deliver(1, 0, 10).Confirm(new(Decision.Accepted, 50, 55));
        Deliver(2, 15, 25).Confirm(new(Decision.Rejected, 35, 40));

        Expect();
    }

    [Fact]
    public void One_member_has_a_record_at_a_time()
    {
        Deliver(1, 0, 10).Confirm(new(Decision.Renewed, 30, 35));
        Deliver(2, 5, 20).Confirm(new(Decision.Accepted, 40, 50));

        Expect(ViolationKind.HeldByTwo);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Deliveries_are_counted_up_to_the_limit(int second)
    {
        Deliver(1, 0, 10).Confirm(new(Decision.Released, 20, 30));
        Deliver(second, 31, 40);

        Expect(ViolationKind.WrongDeliveryCount);
    }

    [Fact]
    public void Each_record_is_delivered() => Expect(ViolationKind.UnseenRecord);

    [Theory]
    [InlineData(1L)]
    [InlineData(null)]
    public void All_is_done_in_the_end(long? lag)
    {
        Deliver(1, 0, 10);
        group.Lags.Clear();
        if (lag is { } left)
        {
            group.Lags[0] = left;
        }

        Expect(ViolationKind.StuckRecord);
    }

    [Fact]
    public void A_member_is_handed_what_the_partition_holds()
    {
        group.Add(new Delivery("a", 0, 0, new WriteId(1, 1), 1, 0, 10));

        Expect(ViolationKind.DivergentRecord);
    }

    private Delivery Deliver(int count, long acquiredAfterUs, long handedUs) => group.Add(new Delivery("member", 0, 0, Written, count, acquiredAfterUs, handedUs));

    private void Expect(params ViolationKind[] kinds) => Assert.Equal(kinds, ShareChecks.Check(history).Select(static anomaly => anomaly.Kind));
}
