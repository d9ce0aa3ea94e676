using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.InternalTopics.Tests;

/// <summary>Keys and values as Kafka 4.3 wrote them into its log.</summary>
public sealed class ConsumerGroupRecordCodecTests
{
    private const string Alpha = "c2db867949aa4d3aa1941e46c195e0fe";

    private static readonly TopicId Topic = new(new Guid(Convert.FromHexString(Alpha), bigEndian: true));

    public static TheoryData<string, string?, GroupRecord> Records => new()
    {
        { "0003" + "00016e", "0000" + "00000002" + "0100085cfbb2a49c1f2e82", new ConsumerGroupRecord.Group("n", new GroupEpoch(2, 6_700_145_290_707_414_658)) },
        { "0003" + "00016e", "0000" + "00000005" + "00", new ConsumerGroupRecord.Group("n", new GroupEpoch(5, 0)) },
        { "0003" + "00016e", null, new ConsumerGroupRecord.Group("n", null) },
        { "0004" + "00016e", null, new ConsumerGroupRecord.TopicsTombstone("n") },
        {
            "0005" + "00016e" + "000141", "0000" + "00" + "00" + "0263" + "0b2f3132372e302e302e31" + "0206616c706861" + "01" + "00007530" + "00" + "01000100",
            new ConsumerGroupRecord.Member("n", "A", new MemberDetails(null, null, "c", "/127.0.0.1", ["alpha"], null, 30_000, null, null))
        },
        {
            "0005" + "000172" + "000141", "0000" + "00" + "00" + "0263" + "0b2f3132372e302e302e31" + "01" + "05616c2e2a" + "00007530" + "00" + "01000100",
            new ConsumerGroupRecord.Member("r", "A", new MemberDetails(null, null, "c", "/127.0.0.1", [], "al.*", 30_000, null, null))
        },
        { "0006" + "00016e", "0000" + "00000002" + "010008000001a29bbf1ea3", new ConsumerGroupRecord.TargetEpoch("n", new TargetAssignmentEpoch(2, 1_797_909_323_427)) },
        { "0007" + "00016e" + "000141", "0000" + "02" + Alpha + "04" + "000000000000000100000002" + "00" + "00", new ConsumerGroupRecord.Target("n", "A", Partitions(0, 1, 2)) },
        {
            "0008" + "00016e" + "000141",
            "0000" + "00000002" + "00000002" + "01" + "02" + Alpha + "03" + "0000000000000001" + "01000903" + "0000000200000002" + "02" + Alpha + "02" + "00000002" + "01000502" + "00000002" + "00",
            new ConsumerGroupRecord.Current("n", "A", new CurrentAssignment(2, 2, MemberState.UnrevokedPartitions, Partitions(0, 1), Partitions(2), Since(2, 0, 1, 2)))
        },
        { "0008" + "00016e" + "000142", null, new ConsumerGroupRecord.Current("n", "B", null) },
        {
            "0010" + "000172" + "0004616c2e2a", "0000" + "0206616c706861" + "00000000000002a0" + "000001a29bbf2950" + "00",
            new ConsumerGroupRecord.Expression("r", "al.*", new ResolvedExpression(["alpha"], 672, 1_797_909_326_160))
        },
    };

    [Theory]
    [MemberData(nameof(Records))]
    public void Records_of_consumer_groups_are_Kafkas(string key, string? value, GroupRecord record)
    {
        var decoded = GroupRecordCodec.Instance.Decode(Convert.FromHexString(key), value is null ? default(ReadOnlyMemory<byte>?) : Convert.FromHexString(value));
        Assert.Equivalent(record, decoded, strict: true);

        Assert.True(RecordBatchView.TryRead(GroupRecordCodec.Instance.EncodeBatch([record], 1234), out var batch, out _));
        var records = new RecordEnumerator(batch.Payload, batch);
        Assert.True(records.MoveNext());
        Assert.Equal((key, value), (Convert.ToHexStringLower(records.Current.Key.ToArray()!), records.Current.Value.ToArray() is { } bytes ? Convert.ToHexStringLower(bytes) : null));
    }

    [Fact]
    public void A_state_that_a_newer_program_wrote_is_unknown()
    {
        var value = Convert.FromHexString("0000" + "00000002" + "00000002" + "09" + "01" + "01" + "00");

        var decoded = Assert.IsType<ConsumerGroupRecord.Current>(GroupRecordCodec.Instance.Decode(Convert.FromHexString("0008" + "00016e" + "000141"), value));

        Assert.Equal(MemberState.Unknown, decoded.Value!.State);
    }

    private static PartitionSet Partitions(params int[] partitions) => PartitionSet.Of(partitions.Select(static partition => new TopicIdPartition(Topic, partition)));

    private static ImmutableDictionary<TopicIdPartition, int> Since(int epoch, params int[] partitions) =>
        partitions.ToImmutableDictionary(static partition => new TopicIdPartition(Topic, partition), _ => epoch);
}
