using System.Text;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace Simulation;

/// <summary>What holds for groups whatever becomes of their coordinators. Every committed offset is a number that comes once in a run.</summary>
public sealed class GroupLaws(World world) : CoordinatorLaws<GroupRecord, GroupReply>(world, TopicName.ConsumerOffsets, new TopicId(new Guid(4, 5, 6, new byte[8])))
{
    /// <summary>The order in which coordinators wrote offsets: also that of the log, for those that are in it.</summary>
    private readonly Dictionary<Offset, int> places = [];

    /// <summary>The place of the newest offset that was acknowledged.</summary>
    private readonly Dictionary<(string GroupId, TopicPartition Partition), int> acknowledged = [];

    /// <summary>The number that the leader gave to the assignment.</summary>
    private readonly Dictionary<(string GroupId, int Generation), string> assignments = [];

    public int Acknowledged { get; private set; }

    public OwnershipLaws Ownership { get; } = new();

    public override GroupKind Kind { get; } = new(
        new GroupSettings { MinSessionTimeoutMs = 100, InitialRebalanceDelayMs = 100, NewMemberJoinTimeoutMs = 3_000 },
        [
            new ConsumerGroupKind(world.Topics, [new UniformAssignor(), new RangeAssignor()], static _ => new ConsumerGroupSettings { SessionTimeoutMs = 1_500, AssignmentIntervalMs = 200 }),
            new ShareGroupKind(new ShareGroupSettings(static _ => ShareConfig) { InitializeRetryMs = 1_000 }, world.Topics),
        ]);

    private static ShareGroupConfig ShareConfig { get; } = new()
    {
        SessionTimeoutMs = 1_500,
        HeartbeatIntervalMs = 400,
        AssignmentIntervalMs = 200,
        RecordLockDurationMs = SimSharePartition.Settings.LockDurationMs,
        DeliveryCountLimit = SimSharePartition.Settings.DeliveryCountLimit,
        PartitionMaxRecordLocks = SimSharePartition.Settings.MaxRecordLocks,
    };

    public override long OnWrite(SimWrite<GroupRecord> write, SimNode node)
    {
        foreach (var commit in write.Records.OfType<GroupRecord.OffsetCommit>())
        {
            places[commit.Offset.Offset] = places.Count + 1;
        }

        if (write.Records.Any(static record => record is ModernGroupRecord))
        {
            World.Faults.OnCoordinatorStep(node);
        }

        return base.OnWrite(write, node);
    }

    public override void OnReply(SimCall<GroupReply> call, GroupReply reply, LeaderEpoch epoch)
    {
        if (!World.Checks.IsNewest(new(Topic, CoordinatorTopics.PartitionOf(call.Id)), epoch))
        {
            Ownership.OnOvertaken(reply);
        }

        switch (call.Request, reply)
        {
            case (GroupRequest.CommitOffsets commit, GroupReply.CommitOffsets answer) when answer.Errors.All(error => error == CoordinatorError.None):
                foreach (var offset in commit.Offsets)
                {
                    var key = (call.Id, offset.Partition);
                    acknowledged[key] = Math.Max(acknowledged.GetValueOrDefault(key), places[offset.Offset]);
                    Acknowledged++;
                    World.Progress.Note(ApiFamily.OffsetCommit, call.Id);
                }

                break;
            case (_, GroupReply.Heartbeat { Error: CoordinatorError.None } or ConsumerHeartbeatReply { Error: CoordinatorError.None }
                or ShareGroupReply.MemberHeartbeat { Error: CoordinatorError.None }):
                World.Progress.Note(ApiFamily.GroupHeartbeat, call.Id);
                break;
            case (GroupRequest.Sync sync, GroupReply.Sync { Error: CoordinatorError.None, Assignment.Length: > 0 } answer):
                OnAssignment(call.Id, sync.GenerationId, answer.Assignment);
                break;
        }
    }

    /// <summary>A record is committed, for the first time and in the order of the log: a generation has one assignment, and once it has, no member of an earlier one commits offsets.</summary>
    public void OnCommitted(SimRecord record)
    {
        if (FindWrite(record) is not { } write)
        {
            return;
        }

        var generation = write.Cause is GroupRequest.CommitOffsets commit ? commit.GenerationId : -1;
        foreach (var written in write.Records)
        {
            Ownership.OnCommitted(write.Id, written, write.Cause as GroupRequest.CommitOffsets);
            if (written is GroupRecord.Metadata { Snapshot: { Leader: not null } snapshot })
            {
                foreach (var member in snapshot.Members.Where(member => !member.Assignment.IsEmpty))
                {
                    OnAssignment(write.Id, snapshot.Generation, member.Assignment);
                }
            }

            Demand(
                written is not GroupRecord.OffsetCommit || generation >= Ownership.GenerationOf(write.Id),
                () => $"group {write.Id}: a member of generation {generation} has committed offsets in generation {Ownership.GenerationOf(write.Id)}");
        }

        if (EndsGroup(write.Records))
        {
            Ownership.OnEnded(write.Id);
        }
    }

    /// <summary>Who takes over knows every offset that was acknowledged, or a later one.</summary>
    public override void OnLoaded(TopicIdPartition partition, SimNode node, LeaderEpoch epoch, IReadOnlyDictionary<string, CoordinatorCore<GroupRecord, GroupReply>> cores)
    {
        if (World.Checks.IsNewest(partition, epoch))
        {
            CheckOffsets(node, group => CoordinatorTopics.PartitionOf(group) == partition.Partition, group => (GroupCore?)cores.GetValueOrDefault(group));
        }
    }

    public void CheckTheEnd()
    {
        foreach (var group in World.Consumers.Groups)
        {
            var (node, core) = Coordinator(group);
            Demand(World.Consumers.AreStable(group, core), () => $"group {group} did not become stable: it is {core?.State.ToString() ?? "unknown"} in generation {core?.Generation} on node {node?.Id}; {World.Consumers.Describe(group)}");
            CheckOffsets(node!, other => other == group, _ => core);
        }
    }

    /// <summary>Whether all groups are as their members want them.</summary>
    public bool AreStable() => World.Consumers.Groups.All(group => World.Consumers.AreStable(group, Coordinator(group).Core));

    /// <summary>Nothing follows what is taken back: the next member begins the group anew, in its first generation or epoch.</summary>
    private static bool EndsGroup(IReadOnlyList<GroupRecord> records) =>
        records.Any(static record => record is GroupRecord.MetadataTombstone or ConsumerGroupRecord.Group { Value: null })
        && !records.Any(static record => record is GroupRecord.Metadata or ConsumerGroupRecord.Group { Value: not null });

    private void OnAssignment(string group, int generation, ReadOnlyMemory<byte> assignment)
    {
        if (!SimConsumers.IsNumbered(group))
        {
            return;
        }

        var number = Encoding.UTF8.GetString(assignment.Span).Split(':')[0];
        Demand(
            assignments.TryAdd((group, generation), number) || assignments[(group, generation)] == number,
            () => $"group {group}: generation {generation} has the assignments {assignments[(group, generation)]} and {number}");
    }

    private (SimNode? Node, GroupCore? Core) Coordinator(string group)
    {
        var (node, core) = Coordinator(group, static node => node.Groups);
        return (node, (GroupCore?)core);
    }

    private void CheckOffsets(SimNode node, Func<string, bool> isMeant, Func<string, GroupCore?> find)
    {
        foreach (var ((group, partition), place) in acknowledged.Where(entry => isMeant(entry.Key.GroupId)))
        {
            var found = find(group)?.Stored.Offsets.GetValueOrDefault(partition);
            Demand(
                found is not null && places[found.Offset] >= place,
                () => $"group {group}: node {node.Id} knows offset {found?.Offset} of {partition}, and {places.First(entry => entry.Value == place).Key} was acknowledged after it");
        }
    }
}
