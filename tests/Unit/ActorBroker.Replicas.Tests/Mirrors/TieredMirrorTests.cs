using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;
using static ActorBroker.Replicas.Tests.Mirrors.MirrorCluster;

namespace ActorBroker.Replicas.Tests.Mirrors;

public sealed class TieredMirrorTests
{
    [Fact]
    public async Task A_mirror_keeps_its_last_batch_on_disk_and_can_be_truncated_within_its_remote_part()
    {
        await using var mirror = await Start(2, ("remote.storage.enable", "true"), ("local.retention.bytes", "0"));
        var id = new TopicIdPartition(mirror.Leader.TopicId, 0);
        var first = new RemoteSegment(Guid.NewGuid(), new(0), new(2), 1, 0, mirror.Epoch, [new(mirror.Epoch, new(0))])
        {
            State = RemoteSegmentState.Finished,
        };
        await mirror.Append(Batch(0, "a"), Batch(1, "lost"));
        mirror.Nodes.Change(new RemoteTopicAdded(id.TopicId, "t"), new RemoteSegmentSet(id, first));
        await Reaches(localStart: 0, activeBase: 2);
        await mirror.Append(Batch(2, "lost"));
        await Reaches(localStart: 2, activeBase: 3);

        mirror.Nodes.Change(new RemoteSegmentSet(id, first with { EndOffset = new(1), IsTruncated = true }));
        await mirror.Truncate(1);
        await mirror.Append(Batch(1, "b"));

        await Reaches(localStart: 1, activeBase: 2);

        Task Reaches(long localStart, long activeBase) => Eventually.Holds(() => Enumerable.Range(1, 2).All(node =>
        {
            var partition = mirror.Nodes[node].Partition;
            partition.Replica.Tell(ReplicaActor.Maintain.Instance);
            return partition.Log?.View is { LogStartOffset.Value: 0 } view
                && (view.LocalStartOffset.Value, view.ActiveSegmentBaseOffset.Value) == (localStart, activeBase);
        }));
    }
}
