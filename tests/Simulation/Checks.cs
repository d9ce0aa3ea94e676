using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Replication;

namespace Simulation;

/// <summary>The laws that hold whatever happens.</summary>
public sealed class Checks(World world)
{
    private readonly List<JournalBatch> journal = [];
    private readonly Dictionary<ControllerEpoch, NodeId> controllers = [];
    private readonly Dictionary<TopicIdPartition, Dictionary<long, SimRecord>> committed = [];
    private readonly Dictionary<TopicIdPartition, SortedDictionary<long, SimRecord>> acknowledged = [];
    private readonly Dictionary<(TopicIdPartition, LeaderEpoch), NodeId> leaders = [];
    private readonly Dictionary<(TopicIdPartition, NodeId, LeaderEpoch), int> reigns = [];
    private readonly Dictionary<(TopicIdPartition, LeaderEpoch), Offset> highWatermarks = [];
    private readonly Dictionary<TopicIdPartition, Offset> deleted = [];
    private readonly Dictionary<TopicIdPartition, Offset> confirmedStarts = [];
    private readonly Dictionary<TopicIdPartition, long> acknowledgedEnds = [];
    private ClusterImage image = World.NoImage;

    public long Acknowledged { get; private set; }

    /// <summary>What a majority has is never another thing later.</summary>
    public void OnJournalCommitted(NodeId node, ImmutableArray<JournalBatch>? batches)
    {
        Demand(batches is not null, () => $"controller {node} commits what it does not have");
        var all = batches!.Value;
        for (var i = 0; i < all.Length; i++)
        {
            if (i < journal.Count)
            {
                var at = i;
                Demand(journal[i] == all[i], () => $"committed {journal[at]} of the metadata journal became {all[at]} at controller {node}");
            }
            else
            {
                journal.Add(all[i]);
            }
        }
    }

    public void OnServing(NodeId node, ControllerEpoch epoch) =>
        Demand(controllers.TryAdd(epoch, node), () => $"nodes {controllers[epoch]} and {node} are both controller in epoch {epoch}");

    /// <summary>The newest committed image.</summary>
    public void OnImage(ClusterImage newest)
    {
        if (newest.Version <= image.Version)
        {
            return;
        }

        TraceChanges(image, newest);
        var before = image;
        image = newest;
        CheckJoined(before);
        Demand(before.FindTopic(Client.TopicId) is null || newest.FindTopic(Client.TopicId) is not null, () => "the topic was destroyed");
        foreach (var partition in newest.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            Demand(partition.Leader == NodeId.None || partition.Isr.Contains(partition.Leader), () => $"leader {partition.Leader} of partition {partition.Index} is not in sync");
            Demand(partition.Isr.All(node => partition.Replicas.Contains(node)), () => $"partition {partition.Index} has in-sync replicas outside its replicas");
            Demand(
                partition.Leader != NodeId.None || !partition.Isr.Any(node => newest.Brokers.GetValueOrDefault(node) is { IsActive: true }),
                () => $"partition {partition.Index} has no leader, but a replica in sync that is active");
        }
    }

    /// <summary>Balancing moves leaders only to brokers that stay.</summary>
    public void OnBalanced(ClusterImage before, ClusterImage after, HashSet<NodeId> unsteady)
    {
        foreach (var partition in after.Topics.SelectMany(topic => topic.Value.Partitions.Zip(before.Topics[topic.Key].Partitions)))
        {
            Demand(partition.First.Leader == partition.Second.Leader || !unsteady.Contains(partition.First.Leader), () => $"partition {partition.First.Index} was given back to {partition.First.Leader}, which comes and goes");
        }
    }

    /// <summary>One leader in an epoch; and a leader of the newest epoch holds all that was ever acknowledged.</summary>
    public void OnLeader(SimReplica replica, SimNode node, LeaderEpoch epoch)
    {
        var key = (replica.Partition, epoch);
        Demand(leaders.TryAdd(key, node.Id) || leaders[key] == node.Id, () => $"nodes {leaders[key]} and {node.Id} both lead partition {replica.Partition.Partition} in epoch {epoch}");
        var reign = (replica.Partition, node.Id, epoch);
        Demand(reigns.TryAdd(reign, node.Life) || reigns[reign] == node.Life, () => $"node {node.Id} leads partition {replica.Partition.Partition} in epoch {epoch} again, after a restart");
        // A leader that has heard from no other replica in time cannot know what it lacks.
        if (IsNewest(replica.Partition, epoch) && !world.Network.DropsFollowerStates)
        {
            CheckHolds(replica.Partition, node.Id, replica.Log);
        }

        world.Trace($"node {node.Id} leads partition {replica.Partition.Partition} in epoch {epoch} from {replica.Log.End}");
    }

    /// <summary>What a leader has published stays published.</summary>
    public void OnHighWatermark(TopicIdPartition partition, NodeId node, LeaderEpoch epoch, Offset highWatermark)
    {
        var before = highWatermarks.GetValueOrDefault((partition, epoch));
        Demand(highWatermark > before, () => $"{partition.Partition}@{node}: the high watermark goes back from {before} to {highWatermark} in epoch {epoch}");
        highWatermarks[(partition, epoch)] = highWatermark;
    }

    /// <summary>A replica that starts again begins with its checkpoint.</summary>
    public void OnReplicaCrashed(TopicIdPartition partition, LeaderEpoch epoch) => highWatermarks.Remove((partition, epoch));

    /// <summary>A repair writes what was there, and nothing else.</summary>
    public void OnRepaired(SimReplica replica, SimNode node, long offset, SimRecord record)
    {
        Demand(replica.Log[offset] == record, () => $"{replica.Partition.Partition}@{node.Id}: {replica.Log[offset]} at {offset} was damaged, and repaired with {record}");
        world.Trace($"replica {replica.Partition.Partition}@{node.Id} has repaired offset {offset}");
    }

    /// <summary>Records that somebody wanted to be deleted may be gone; no others.</summary>
    public void OnDeleted(TopicIdPartition partition, Offset before) => deleted[partition] = Offset.Max(before, deleted.GetValueOrDefault(partition));

    /// <summary>Below a high watermark: there are no two histories.</summary>
    public void OnCommitted(TopicIdPartition partition, NodeId node, long offset, SimRecord record)
    {
        var history = Of(committed, partition);
        if (history.TryAdd(offset, record))
        {
            world.GroupLaws.OnCommitted(record);
            world.TransactionLaws.OnCommitted(partition, offset, record);
        }
        else
        {
            Demand(history[offset] == record, () => $"{partition.Partition}@{node}: offset {offset} is {record}, and was {history[offset]} when it was committed");
        }
    }

    public void OnAcknowledged(TopicIdPartition partition, long offset, SimRecord record)
    {
        Demand(Of(committed, partition).GetValueOrDefault(offset) == record, () => $"partition {partition.Partition}: {record} at {offset} was acknowledged without being committed");
        Demand(Of(acknowledged, partition).TryAdd(offset, record), () => $"partition {partition.Partition}: offset {offset} was acknowledged twice");
        Acknowledged++;
        acknowledgedEnds[partition] = Math.Max(offset + 1, acknowledgedEnds.GetValueOrDefault(partition));
        if (partition.TopicId == Client.TopicId)
        {
            world.Progress.Note(ApiFamily.Produce, partition.Partition);
        }
    }

    /// <summary>Notes the offset up to which a leader would acknowledge DeleteRecords. No later leader starts below it.</summary>
    public void OnDeletionConfirmed(TopicIdPartition partition, Offset lowWatermark)
    {
        if (lowWatermark > confirmedStarts.GetValueOrDefault(partition))
        {
            confirmedStarts[partition] = lowWatermark;
            world.Progress.Note(ApiFamily.DeleteRecords, partition.Partition);
        }
    }

    /// <summary>An older directory has older log start offsets, so deleted records can reappear until the next deletion.</summary>
    public void OnLogStartsForgotten() => confirmedStarts.Clear();

    /// <summary>A replica that is known to have lost records is no candidate, so it cannot vouch for another log either.</summary>
    public void OnRegistered(SimNode node, ClusterImage after)
    {
        foreach (var partition in node.Logs.Keys.Select(id => after.FindTopic(id.TopicId)?.Partitions[id.Partition])
            .OfType<PartitionImage>()
            .Concat(node.Logs.Count == 0 ? after.Topics.Values.SelectMany(static topic => topic.Partitions) : []))
        {
            Demand(
                !node.HasEvidentLoss || !(partition.Isr.Contains(node.Id) || partition.Elr.Contains(node.Id)),
                () => $"node {node.Id} has lost records and is still a candidate: {Describe(partition)}");
        }
    }

    /// <summary>An in-sync follower that would lead without comparing logs holds every acknowledged record.</summary>
    public void OnConfirmed(SimReplica replica, NodeId node)
    {
        var id = replica.Partition;
        if (!world.Client.IsPaused && IsNewest(id, replica.LeaderEpoch)
            && image.FindTopic(id.TopicId)!.Partitions[id.Partition].Isr.Contains(node))
        {
            var end = acknowledgedEnds.GetValueOrDefault(id);
            Demand(
                replica.Log.End >= end,
                () => $"{id.Partition}@{node} is confirmed at {replica.Log.End}, but {end} records were acknowledged");
        }
    }

    /// <summary>Writes do not wait while an in-sync replica copies records that it has lost.</summary>
    public void OnAligned(TopicIdPartition partition, LeaderCore leader, NodeId follower) => Demand(
        world.Faults.HasBegun || leader.Proposal is not null || !leader.Isr.Contains(follower)
            || !(leader.LogEndOf(follower) < leader.HighWatermark),
        () => $"{partition.Partition}@{follower} ends below the high watermark {leader.HighWatermark}, and stays in sync");

    /// <summary>A demotion never takes an ISR below its minimum.</summary>
    public void OnDemotion(NodeId node, ClusterImage before, ClusterImage after)
    {
        foreach (var (now, then) in after.Topics.SelectMany(topic => topic.Value.Partitions.Zip(before.Topics[topic.Key].Partitions)))
        {
            Demand(
                now.Isr.Length >= Math.Min(then.Isr.Length, world.Shape.MinIsr),
                () => $"the demotion of broker {node} leaves {Describe(now)}");
        }
    }

    /// <summary>Returns whether a consumer can read every acknowledged record from the replica.</summary>
    public bool ShowsAcknowledged(SimReplica replica) => replica.HighWatermark.Value >= acknowledgedEnds.GetValueOrDefault(replica.Partition);

    /// <summary>Whether the cluster is as it should be: all up, all unfenced, every replica in sync, no reassignment left.</summary>
    public bool IsWhole() =>
        world.Nodes.All(node => node.Image.Version == image.Version && node.IsIn(image))
        && image.VisibleTopics.Count() == world.Client.TopicCount
        && world.Nodes.All(node => node.Logs.Values.All(log => log.Damaged.Count == 0))
        && image.Topics.Values.SelectMany(topic => topic.Partitions)
            .All(partition => partition.Leader != NodeId.None && partition.Isr.Length == partition.Replicas.Length && !partition.IsReassigning);

    /// <summary>Whether this is the newest leader epoch of the partition.</summary>
    public bool IsNewest(TopicIdPartition partition, LeaderEpoch epoch) => image.FindTopic(partition.TopicId)?.Partitions[partition.Partition].LeaderEpoch == epoch;

    public void CheckTheEnd()
    {
        Demand(IsWhole(), () => $"the cluster did not become whole again: {Describe()}");
        Demand(world.Nodes.Any(node => node.Controller is { IsServing: true }), () => "nobody is the controller");
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions.Select(partition => (Key: new TopicIdPartition(topic.Id, partition.Index), partition.Replicas, partition.Leader))))
        {
            var logs = partition.Replicas.Select(node => (Node: node, Log: world[node].Logs[partition.Key])).ToList();
            var leader = world[partition.Leader].Logs[partition.Key];
            foreach (var (node, log) in logs)
            {
                CheckHolds(partition.Key, node, log);
                Demand(log.End == logs[0].Log.End, () => $"partition {partition.Key.Partition} ends at {log.End} on node {node} and at {logs[0].Log.End} on node {logs[0].Node}");
                Demand(log.Start >= leader.Start, () => $"partition {partition.Key.Partition} starts at {log.Start} on node {node} and at {leader.Start} at its leader");
                for (var offset = Math.Max(log.Start, logs[0].Log.Start); offset < log.End; offset++)
                {
                    var at = offset;
                    Demand(log[at] == logs[0].Log[at], () => $"partition {partition.Key.Partition} at {at}: {log[at]} on node {node}, {logs[0].Log[at]} on node {logs[0].Node}");
                }
            }
        }
    }

    /// <summary>Whether every partition of the node's has that many other replicas in sync that run: its disk is not needed then.</summary>
    public bool CanSpare(NodeId node, int others = 2) =>
        image.Topics.Values.SelectMany(topic => topic.Partitions).Where(partition => partition.Replicas.Contains(node))
        .All(partition => partition.Isr.Count(other => other != node && world[other].IsIn(image)) >= others);

    /// <summary>Who comes into the ISR holds what was acknowledged, if the process that is registered still runs.</summary>
    private void CheckJoined(ClusterImage before)
    {
        foreach (var topic in image.Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var known = before.FindTopic(topic.Id)?.Partitions.ElementAtOrDefault(partition.Index);
                var key = new TopicIdPartition(topic.Id, partition.Index);
                foreach (var node in partition.Isr.Where(node => known?.Isr.Contains(node) == false && world[node].IsIn(image)))
                {
                    // An eligible replica of the sick node is only a candidate until it has compared its log with another.
                    if (node != world.Sickness.Node.Id || !known!.Elr.Contains(node) || world[node].HasConfirmed(key))
                    {
                        CheckHolds(key, node, world[node].Logs.GetValueOrDefault(key) ?? new SimLog());
                    }
                }
            }
        }
    }

    private void CheckHolds(TopicIdPartition partition, NodeId node, SimLog log)
    {
        var confirmed = confirmedStarts.GetValueOrDefault(partition);
        Demand(log.Start >= confirmed.Value, () => $"{partition.Partition}@{node}: the deleted records {log.Start} to {confirmed} are back");
        Demand(log.Start <= deleted.GetValueOrDefault(partition).Value, () => $"{partition.Partition}@{node}: the log starts at {log.Start}, and nobody deleted so much");
        foreach (var (offset, record) in Of(acknowledged, partition).Where(entry => entry.Key >= log.Start))
        {
            Demand(offset < log.End && log[offset] == record, () => $"{partition.Partition}@{node}: {record} at {offset} was acknowledged and is lost; the log ends at {log.End}");
        }
    }

    public string Describe() => string.Join("; ", image.Brokers.Values.OrderBy(broker => broker.Id).Select(broker => $"broker {broker.Id}{(broker.IsActive ? "" : " fenced or leaving")} {(world[broker.Id].IsUp ? "up" : "down")} image {world[broker.Id].Image.Version} of {image.Version}")
        .Concat(image.Topics.Values.SelectMany(topic => topic.Partitions).Select(Describe)));

    private void TraceChanges(ClusterImage before, ClusterImage after)
    {
        foreach (var broker in after.Brokers.Values.Where(broker => before.Brokers.GetValueOrDefault(broker.Id) != broker))
        {
            world.Trace($"  broker {broker.Id} epoch {broker.Epoch.Value}{(broker.Fenced ? " fenced" : "")}{(broker.InControlledShutdown ? " leaving" : "")}");
        }

        foreach (var (topic, partition) in after.Topics.Values.SelectMany(topic => topic.Partitions, (topic, partition) => (topic, partition)))
        {
            if (before.FindTopic(topic.Id)?.Partitions.ElementAtOrDefault(partition.Index)?.Epoch != partition.Epoch)
            {
                world.Trace($"  {topic.Name}: {Describe(partition)}");
            }
        }
    }

    private static string Describe(PartitionImage partition) =>
        $"partition {partition.Index} leader {partition.Leader} epoch {partition.LeaderEpoch} isr [{string.Join(',', partition.Isr)}] elr [{string.Join(',', partition.Elr)}] last known [{string.Join(',', partition.LastKnownElr)}] of [{string.Join(',', partition.Replicas)}]{(partition.IsReassigning ? " reassigning" : "")}";

    private static T Of<T>(Dictionary<TopicIdPartition, T> all, TopicIdPartition partition)
        where T : new()
    {
        if (!all.TryGetValue(partition, out var found))
        {
            all[partition] = found = new T();
        }

        return found;
    }

    private static void Demand(bool holds, Func<string> otherwise)
    {
        if (!holds)
        {
            throw new LawBrokenException(otherwise());
        }
    }
}
