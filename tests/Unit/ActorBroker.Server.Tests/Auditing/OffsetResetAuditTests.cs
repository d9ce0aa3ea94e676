using ActorBroker.Model;
using ActorBroker.Server.Auditing;

namespace ActorBroker.Server.Tests.Auditing;

public sealed class OffsetResetAuditTests
{
    private readonly OffsetResetAudit audit = new();

    [Fact]
    public void A_consumer_without_epochs_leaves_a_few_entries_and_the_last_says_so()
    {
        var entries = Enumerable.Range(0, 100).Select(offset => Commit(offset, offset + 1)).OfType<string>().ToList();

        Assert.Equal(OffsetResetAudit.MaxAmbiguous, entries.Count);
        Assert.Contains("later forward commits of this connection are not recorded", entries[^1]);
    }

    [Fact]
    public void A_move_back_is_always_a_reset() => Assert.Equal("offsets set, 7 back: orders-0 from 9 to 2", Commit(9, 2, hasEpoch: true));

    [Fact]
    public void A_move_forward_with_an_epoch_is_a_reset_only_for_a_tool()
    {
        Assert.Null(Commit(2, 9, hasEpoch: true));
        audit.IsTool = true;
        Assert.NotNull(Commit(2, 9, hasEpoch: true));
    }

    [Fact]
    public void An_unchanged_offset_is_not_recorded() => Assert.Null(Commit(5, 5));

    private string? Commit(long from, long to, bool hasEpoch = false) =>
        audit.Describe("billing", [(new TopicPartition("orders", 0), from, to)], hasEpoch);
}
