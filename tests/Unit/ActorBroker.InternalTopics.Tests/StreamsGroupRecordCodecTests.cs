using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Records;

namespace ActorBroker.InternalTopics.Tests;

/// <summary>Keys and values as Kafka 4.3 wrote them into its log.</summary>
public sealed class StreamsGroupRecordCodecTests
{
    private const string Life = "00046c696665";
    private const string Member = "00026d31";

    public static TheoryData<string, string?, GroupRecord> Records => new()
    {
        {
            "0011" + Life, "0000" + "00000002" + "3b49fead9ad51dba" + "02" + "000400000001" + "0119" + "02156e756d2e7374616e6462792e7265706c69636173023000",
            new StreamsGroupRecord.Epoch("life", new StreamsGroupEpoch(2, 4_272_225_743_118_081_466, 1, 0))
        },
        {
            "0011" + "0005696e6e6572", "0000" + "00000002" + "db883124ec9e0a56" + "01" + "0119" + "02156e756d2e7374616e6462792e7265706c69636173023000",
            new StreamsGroupRecord.Epoch("inner", new StreamsGroupEpoch(2, -2_627_796_347_912_320_426, -1, 0))
        },
        { "0011" + Life, null, new StreamsGroupRecord.Epoch("life", null) },
        {
            "0013" + Life + Member, "0000" + "00" + "00" + "0670726f6265" + "0b2f3132372e302e302e31" + "0000ea60" + "00000001" + "0e70726f63657373206f66206d31" + "0105686f7374000100" + "0100",
            new StreamsGroupRecord.Member("life", "m1", new StreamsMemberDetails(null, "probe", "/127.0.0.1", 60_000, 1, "process of m1", new StreamsEndpoint("host", 1), []))
        },
        {
            "0013" + Life + "00026d34", "0000" + "00" + "00" + "0670726f6265" + "0b2f3132372e302e302e31" + "0000ea60" + "00000001" + "0e70726f63657373206f66206d34" + "ff" + "0100",
            new StreamsGroupRecord.Member("life", "m4", new StreamsMemberDetails(null, "probe", "/127.0.0.1", 60_000, 1, "process of m4", null, []))
        },
        { "0014" + Life, "0000" + "00000002" + "010008000001a29c002f32", new StreamsGroupRecord.TargetEpoch("life", new TargetAssignmentEpoch(2, 1_797_913_587_506)) },
        { "0015" + Life + Member, "0000" + "02023004" + "000000000000000100000002" + "00" + "01" + "01" + "00", new StreamsGroupRecord.Target("life", "m1", Tasks(0, 1, 2)) },
        {
            "0016" + Life + Member,
            "0000" + "00000002" + "00000002" + "02" + "02023003" + "0000000000000001" + "01000903" + "0000000200000002" + "01" + "01" + "02023002" + "00000002" + "01000502" + "00000002" + "01" + "01" + "00",
            new StreamsGroupRecord.Current("life", "m1", new CurrentTasks(2, 2, StreamsMemberState.UnrevokedTasks, Tasks(0, 1), Tasks(2), Since(2, 0, 1, 2)))
        },
        {
            "0016" + Life + "00026d32", "0000" + "00000003" + "00000000" + "03" + "010101010101" + "00",
            new StreamsGroupRecord.Current("life", "m2", new CurrentTasks(3, 0, StreamsMemberState.UnreleasedTasks, StreamsTasks.None, StreamsTasks.None, Since(3)))
        },
        { "0016" + Life + "00026d32", null, new StreamsGroupRecord.Current("life", "m2", null) },
        {
            "0017" + "0005696e6e6572",
            "0000" + "00000001" + "03" + "0230" + "0203696e" + "01" + "01" + "0208696e6e65722d72" + "01" + "01" + "00"
                + "0231" + "020474776f" + "01" + "01" + "01" + "0208696e6e65722d72" + "00000000" + "0000" + "01" + "00" + "02" + "020000" + "01" + "020000" + "00" + "00" + "00",
            new StreamsGroupRecord.Topology("inner", new StreamsTopology(1,
            [
                new Subtopology("0", ["in"], [], [], ["inner-r"], [], []),
                new Subtopology("1", ["two"], [], [], [], [new StreamsTopic("inner-r", 0, 0, [])], [new CopartitionGroup([0], [], [0])]),
            ]))
        },
    };

    [Theory]
    [MemberData(nameof(Records))]
    public void Records_of_streams_groups_are_Kafkas(string key, string? value, GroupRecord record)
    {
        var decoded = GroupRecordCodec.Instance.Decode(Convert.FromHexString(key), value is null ? default(ReadOnlyMemory<byte>?) : Convert.FromHexString(value));
        Assert.Equal(record, decoded);

        Assert.True(RecordBatchView.TryRead(GroupRecordCodec.Instance.EncodeBatch([record], 1234), out var batch, out _));
        var records = new RecordEnumerator(batch.Payload, batch);
        Assert.True(records.MoveNext());
        Assert.Equal((key, value), (Convert.ToHexStringLower(records.Current.Key.ToArray()!), records.Current.Value.ToArray() is { } bytes ? Convert.ToHexStringLower(bytes) : null));
    }

    [Fact]
    public void Instance_ids_and_rack_tags_are_stored()
    {
        GroupRecord[] records =
        [
            new StreamsGroupRecord.Member("g", "m", StreamsMemberDetails.None with { InstanceId = "pod" }),
            new StreamsGroupRecord.Epoch("g", new StreamsGroupEpoch(2, 0, 0, 1) { RackTags = "zone,host" }),
        ];
        Assert.Equal(records, records.Select(static record => RoundTrip(record).Decoded));
    }

    [Fact]
    public void A_description_is_tagged_field_10000_of_the_topology()
    {
        var (value, decoded) = RoundTrip(new StreamsGroupRecord.Topology("g", new StreamsTopology(1, [])) { Description = [7] });
        Assert.Equal("0000" + "00000001" + "01" + "01" + "904e" + "02" + "0207", value);
        Assert.Equal(7, Assert.Single(Assert.IsType<StreamsGroupRecord.Topology>(decoded).Description!));
    }

    private static (string Value, GroupRecord Decoded) RoundTrip(GroupRecord record)
    {
        Assert.True(RecordBatchView.TryRead(GroupRecordCodec.Instance.EncodeBatch([record], 1234), out var batch, out _));
        var records = new RecordEnumerator(batch.Payload, batch);
        Assert.True(records.MoveNext());
        var value = records.Current.Value.ToArray()!;
        return (Convert.ToHexStringLower(value), GroupRecordCodec.Instance.Decode(records.Current.Key.ToArray(), value)!);
    }

    private static StreamsTasks Tasks(params int[] partitions) => StreamsTasks.None with { Active = [.. partitions.Select(static partition => new TaskId("0", partition))] };

    private static ImmutableDictionary<TaskId, int> Since(int epoch, params int[] partitions) => partitions.ToImmutableDictionary(static partition => new TaskId("0", partition), _ => epoch);
}
