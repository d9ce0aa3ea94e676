using ActorBroker.Connectors.Iceberg.Sink;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Tests.Iceberg;

/// <summary>Stored offsets, and how much of them counts for the log that a task reads.</summary>
public sealed class IcebergOffsetTests
{
    [Theory]
    [InlineData("""[{"topic":"t","id":"east","timestamp":7,"next":{"0":150}}]""", 150)]
    [InlineData("""[{"topic":"t","id":"east","timestamp":7,"next":{"0":150},"log":"east","truncated":-1}]""", 100)]
    [InlineData("""[{"topic":"t","id":"east","timestamp":7,"next":{"0":150},"log":"west","truncated":4}]""", 150)]
    [InlineData("""[{"topic":"t","id":"east","timestamp":7,"next":{"0":150},"log":"west","truncated":2}]""", 30)]
    [InlineData("""[{"topic":"t","id":"east","timestamp":7,"next":{"0":150},"log":"north","truncated":-1}]""", 60)]
    [InlineData("""[{"topic":"t","id":"north","timestamp":7,"next":{"0":150},"log":"north","truncated":-1}]""", null)]
    public void ATablesOffsetCountsAsFarAsItsLogIsThisOne(string json, int? expected)
    {
        var cursor = new PartitionCursor(new("t", 0))
        {
            Origin = "east",
            Log = new("west", TruncationEpoch: 4),
            Mirror = new(SourceId: "east", SwitchOffset: 100, TruncationEpoch: 4, TruncationOffset: 30),
            GroupOffset = 60,
        };
        var offsets = TableOffsets.Parse(json);

        Assert.Equal(expected, cursor.Translate(offsets[cursor.Partition]));
        Assert.Equal(json, TableOffsets.Format(offsets));
    }

    [Fact]
    public void AGroupsMetadataIsReadWithAndWithoutItsLog()
    {
        Assert.Equal(("east", 150, null), PartitionCursor.ParseMetadata("iceberg east 150"));
        Assert.Equal(("east", 150, new LogVersion("west", 4)), PartitionCursor.ParseMetadata("iceberg east 150 west 4"));
    }
}
