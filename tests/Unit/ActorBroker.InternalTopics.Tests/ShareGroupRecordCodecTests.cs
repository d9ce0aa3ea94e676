using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.InternalTopics.Tests;

/// <summary>Keys and values by Kafka's schemas.</summary>
public sealed class ShareGroupRecordCodecTests
{
    private const string Alpha = "c2db867949aa4d3aa1941e46c195e0fe";
    private const string Beta = "0d6b2f9c5e0b4c7f8a3b1c2d3e4f5061";

    private static readonly TopicId AlphaId = new(new Guid(Convert.FromHexString(Alpha), bigEndian: true));
    private static readonly TopicId BetaId = new(new Guid(Convert.FromHexString(Beta), bigEndian: true));

    public static TheoryData<string, string?, GroupRecord> Records => new()
    {
        {
            "000a" + "000173" + "000141", "0000" + "00" + "0263" + "0b2f3132372e302e302e31" + "0206616c706861" + "00",
            new ShareGroupRecord.Member("s", "A", new ShareMember(null, "c", "/127.0.0.1", ["alpha"]))
        },
        { "000a" + "000173" + "000141", null, new ShareGroupRecord.Member("s", "A", null) },
        { "000b" + "000173", "0000" + "00000002" + "5cfbb2a49c1f2e82" + "00", new ShareGroupRecord.Epoch("s", new GroupEpoch(2, 6_700_145_290_707_414_658)) },
        { "000c" + "000173", "0000" + "00000002" + "010008000001a29bbf1ea3", new ShareGroupRecord.TargetEpoch("s", new TargetAssignmentEpoch(2, 1_797_909_323_427)) },
        { "000d" + "000173" + "000141", "0000" + "02" + Alpha + "03" + "0000000000000001" + "00" + "00", new ShareGroupRecord.Target("s", "A", Partitions(0, 1)) },
        {
            "000e" + "000173" + "000141", "0000" + "00000002" + "00000001" + "00" + "02" + Alpha + "02" + "00000001" + "00" + "00",
            new ShareGroupRecord.Assignment("s", "A", new ShareMemberAssignment(2, 1, Partitions(1)))
        },
        {
            "000f" + "000173",
            "0000" + "02" + Alpha + "06616c706861" + "02" + "00000002" + "00" + "02" + Alpha + "06616c706861" + "03" + "0000000000000001" + "00" + "02" + Beta + "0562657461" + "00" + "00",
            new ShareGroupRecord.States("s", new SharePartitionStates(
                ImmutableDictionary<TopicId, string>.Empty.Add(AlphaId, "alpha").Add(BetaId, "beta"), Beginning: Partitions(2), Begun: Partitions(0, 1), Ending: [BetaId]))
        },
        { "000f" + "000173", null, new ShareGroupRecord.States("s", null) },
    };

    [Theory]
    [MemberData(nameof(Records))]
    public void Records_of_share_groups_are_Kafkas(string key, string? value, GroupRecord record)
    {
        var decoded = GroupRecordCodec.Instance.Decode(Convert.FromHexString(key), value is null ? default(ReadOnlyMemory<byte>?) : Convert.FromHexString(value));
        Assert.Equivalent(record, decoded, strict: true);

        Assert.True(RecordBatchView.TryRead(GroupRecordCodec.Instance.EncodeBatch([record], 1234), out var batch, out _));
        var records = new RecordEnumerator(batch.Payload, batch);
        Assert.True(records.MoveNext());
        Assert.Equal((key, value), (Convert.ToHexStringLower(records.Current.Key.ToArray()!), records.Current.Value.ToArray() is { } bytes ? Convert.ToHexStringLower(bytes) : null));
    }

    private static PartitionSet Partitions(params int[] partitions) => PartitionSet.Of(partitions.Select(static partition => new TopicIdPartition(AlphaId, partition)));
}
