using ActorBroker.Model;

namespace ActorBroker.Client.Tests;

/// <summary>How what a member of a share group says of its records is put into requests.</summary>
public sealed class StatementBatchesTests
{
    [Fact]
    public void Neighbours_go_as_one_range()
    {
        var batches = StatementBatches.Of([Say(7, AcknowledgeType.Accept), Say(5, AcknowledgeType.Accept), Say(6, AcknowledgeType.Accept)]).ToList();

        Assert.Equal((5, 7), (batches[0].First, batches[0].Last));
        Assert.Equal([1], Assert.Single(batches).Types);
    }

    [Fact]
    public void A_range_has_a_type_for_each_offset_where_they_differ()
    {
        var batches = StatementBatches.Of([Say(5, AcknowledgeType.Accept), Say(6, AcknowledgeType.Reject), Say(9, AcknowledgeType.Gap)]).ToList();

        Assert.Equal([(5L, 6L), (9L, 9L)], batches.Select(static batch => (batch.First, batch.Last)));
        Assert.Equal([1, 3], batches[0].Types);
        Assert.Equal([0], batches[1].Types);
    }

    private static Statement Say(long offset, AcknowledgeType type) => new(new TopicIdPartition(new TopicId(Guid.Empty), 0), offset, type);
}
