using ActorBroker.Coordination;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.InternalTopics;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Coordinators.Tests;

/// <summary>A segment of <c>__consumer_offsets</c> that Kafka 4.3 wrote for groups of all kinds of members, is taken over as it is.</summary>
public sealed class KafkaLogTests
{
    private static readonly ClusterState Cluster = new("c", ClusterImage.Empty);

    [Fact]
    public void Groups_of_Kafka_go_on_where_they_were()
    {
        var cores = Load().Cores.ToDictionary(static core => core.Id);

        var named = Describe(cores["n"]);
        Assert.Equal((GroupState.Stable, 6, 6), (named.State, named.GroupEpoch, named.AssignmentEpoch));
        Assert.Equal(("A", 6, 3), (named.Members[0].MemberId, named.Members[0].MemberEpoch, named.Members[0].Assignment.Count));
        var matched = Describe(cores["r"]);
        Assert.Equal(GroupState.Reconciling, matched.State);
        Assert.Equal([(2, "beta", null), (3, null, "al.*")], matched.Members.Select(static member => (member.MemberEpoch, member.Details.TopicNames.FirstOrDefault(), member.Details.TopicExpression)));
        // It was a classic group twice, and a consumer group three times, and kept its offsets.
        Assert.Equal(GroupState.Stable, Describe(cores["m"]).State);
        Assert.Equal(3, ((GroupCore)cores["m"]).Stored.Offsets.Count);
        Assert.Equal(["D", "S2"], Describe(cores["s"]).Members.Select(static member => member.MemberId));
    }

    [Fact]
    public void Every_record_of_Kafka_is_written_as_Kafka_did()
    {
        var all = Records();

        Assert.NotEmpty(all);
        Assert.All(all, record =>
        {
            var decoded = GroupRecordCodec.Instance.Decode(record.Key, record.Value is null ? default(ReadOnlyMemory<byte>?) : record.Value);
            Assert.True(RecordBatchView.TryRead(GroupRecordCodec.Instance.EncodeBatch([decoded!], 1), out var batch, out _));
            var records = new RecordEnumerator(batch.Payload, batch);
            Assert.True(records.MoveNext());
            Assert.Equal(record.Key, records.Current.Key.ToArray());
            Assert.Equal(record.Value, records.Current.Value.ToArray());
        });
    }

    private static DescribedConsumerGroup Describe(CoordinatorCore<GroupRecord, GroupReply> core)
    {
        core.Step(new CoordinatorEvent.Loaded(), 1_000);
        return core.Step(new DescribeConsumerGroup(new RequestToken(1)), 1_000).OfType<CoordinatorEffect<GroupRecord, GroupReply>.Reply>().Select(static reply => reply.Result).OfType<DescribedConsumerGroup>().Single();
    }

    private static LoadedCores<GroupRecord, GroupReply> Load()
    {
        var log = new MemoryCoordinatorLog();
        foreach (var batch in Batches())
        {
            log.Add(batch);
        }

        var kinds = new GroupKind(GroupSettings.Default, [new ConsumerGroupKind(new ClusterTopics(Cluster), [new UniformAssignor()], static _ => ConsumerGroupSettings.Default)]);
        return new CoordinatorLoader<GroupRecord, GroupReply>(log, new CoordinatorSetup<GroupRecord, GroupReply>(TopicName.ConsumerOffsets, kinds, GroupRecordCodec.Instance)).Load();
    }

    private static List<byte[]> Batches()
    {
        var batches = new List<byte[]>();
        var bytes = File.ReadAllBytes(Path.Combine(Checkout.Root, "tests", "Unit", "ActorBroker.Coordinators.Tests", "kafka-consumer-offsets.log"));
        for (var at = 0; at < bytes.Length;)
        {
            Assert.True(BatchEntry.TryRead(bytes.AsSpan(at), out var entry, out _));
            batches.Add(bytes[at..(at + entry.SizeInBytes)]);
            at += entry.SizeInBytes;
        }

        return batches;
    }

    private static List<(byte[] Key, byte[]? Value)> Records()
    {
        var found = new List<(byte[], byte[]?)>();
        foreach (var bytes in Batches())
        {
            Assert.True(RecordBatchView.TryRead(bytes, out var batch, out _));
            var records = new RecordEnumerator(batch.Payload, batch);
            while (records.MoveNext())
            {
                found.Add((records.Current.Key.ToArray()!, records.Current.Value.ToArray()));
            }
        }

        return found;
    }
}
