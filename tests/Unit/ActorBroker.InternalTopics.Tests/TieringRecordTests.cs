using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.InternalTopics.Tests;

/// <summary>Freezes the formats of <c>docs/formats/tiering-metadata.md</c>.</summary>
public sealed class TieringRecordTests
{
    private const string TopicHex = "0102030405060708090a0b0c0d0e0f10";
    private const string IdHex = "1112131415161718191a1b1c1d1e1f20";
    private static readonly TopicIdPartition Partition = new(new TopicId(new Guid(TopicHex)), 9);

    [Fact]
    public void Topics_logs_and_removals_have_these_bytes()
    {
        AssertBytes(new RemoteTopicAdded(Partition.TopicId, "a"), $"01 9a4e 00 {TopicHex} 0261 00");
        AssertBytes(new RemoteTopicRemoved(Partition.TopicId), $"01 9b4e 00 {TopicHex} 00");
        AssertBytes(new RemoteTopicDiscarded(Partition.TopicId), $"01 9c4e 00 {TopicHex} 00");
        AssertBytes(new RemoteLogSet(Partition, 1, new Offset(2)), $"01 9d4e 00 {TopicHex} {9:x8} {1:x16} {2:x16} 00");
        AssertBytes(new RemoteSegmentRemoved(Partition, new Guid(IdHex)), $"01 9f4e 00 {TopicHex} {9:x8} {IdHex} 00");
    }

    [Theory]
    [InlineData("Started", 0)]
    [InlineData("Finished", 1)]
    [InlineData("Deleting", 2)]
    public void A_segment_has_these_bytes(string state, int number) => AssertBytes(
        new RemoteSegmentSet(Partition, new(new Guid(IdHex), new(1), new(2), 3, 5, new(6), [new(new(7), new(8))])
        {
            State = Enum.Parse<RemoteSegmentState>(state),
            OverlapBytes = 4,
            IsTruncated = true,
        }),
        SegmentHex(number));

    [Fact]
    public void An_unknown_state_is_rejected() => Assert.Throws<ProtocolException>(() => MetadataRecordCodec.Decode(Bytes(SegmentHex(3))));

    private static string SegmentHex(int state) =>
        $"01 9e4e 00 {TopicHex} {9:x8} {IdHex} {state:x2} {1:x16} {2:x16} {3:x16} {4:x16} {5:x16} {6:x8} 01 02 {7:x8} {8:x16} 00 00";

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));

    private static void AssertBytes(MetadataEvent change, string hex)
    {
        Assert.Equal(Bytes(hex), MetadataRecordCodec.Encode(change));
        Assert.Equal(Bytes(hex), MetadataRecordCodec.Encode(MetadataRecordCodec.Decode(Bytes(hex))));
    }
}
