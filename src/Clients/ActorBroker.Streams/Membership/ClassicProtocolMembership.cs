using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>
/// A member of a classic group. It rejoins in the background while its thread continues to process. A task moves in two
/// generations: the first revokes it, and the owner starts the second when it has committed and closed the task.
/// </summary>
internal sealed class ClassicProtocolMembership : StreamGroupMembership
{
    /// <summary>The maximum heartbeat interval of a member that expects another rebalance.</summary>
    private const int WaitingIntervalMs = 200;

    private readonly ClassicLeader leader;
    private ClassicAssignment? assignment;
    private bool isJoinNeeded = true;
    private bool isLeader;
    private bool isRevoking;

    public ClassicProtocolMembership(StreamsInstance instance, string name, Action wake)
        : base(instance, name, wake)
    {
        var topology = TopologyMessages.ForJoin(instance.Topology, instance.Options);
        Session = new ClassicProtocolSession(instance.Settings.Common, GroupId, ClassicMetadata.ProtocolNameOf(topology));
        leader = new ClassicLeader(instance, TopologyMessages.ForSetup(topology));
    }

    public override ClassicProtocolSession Session { get; }

    public override void Dispose()
    {
        using (Session)
        using (leader)
        {
            base.Dispose();
        }
    }

    protected override async Task<int> HeartbeatAsync(CancellationToken cancellation)
    {
        if (!Session.IsMember)
        {
            (assignment, isJoinNeeded) = (null, true);
            if (await HasOtherTopologyAsync(cancellation).ConfigureAwait(false))
            {
                OnTopologyRejected(null);
                return Instance.Settings.Common.RetryBackoffMs;
            }
        }

        try
        {
            await (isJoinNeeded || HasChanged(assignment!) ? JoinAsync(cancellation) : Session.HeartbeatAsync(cancellation))
                .ConfigureAwait(false);
        }
        catch (KafkaException error) when (error.Error is ErrorCode.RebalanceInProgress or ErrorCode.IllegalGeneration)
        {
            // While the member id is valid, the member was in every generation, so no leader has reassigned its tasks.
            isJoinNeeded = true;
            return error.Error == ErrorCode.RebalanceInProgress ? 0 : Instance.Settings.Common.RetryBackoffMs;
        }

        OnAccepted();
        var isReady = ApplyStatus(assignment!.Status is { } status ? [status] : []);
        if (isLeader)
        {
            leader.MaintainTopics();
        }

        IsSettled = isReady && !isRevoking && assignment.Granted.Active.SetEquals(assignment.Target.Tasks.Active);
        var intervalMs = Instance.Settings.Common.HeartbeatIntervalMs;
        return IsSettled ? intervalMs : Math.Min(intervalMs, WaitingIntervalMs);
    }

    /// <summary>Inspects the group before the first join. A consumer group (KIP-848) would accept any classic member.</summary>
    private async Task<bool> HasOtherTopologyAsync(CancellationToken cancellation)
    {
        var group = await Session.DescribeAsync(cancellation).ConfigureAwait(false);
        if (group is { Members.Count: > 0, Type: not "classic" })
        {
            await Session.LeaveAsync(cancellation).ConfigureAwait(false);
            throw new KafkaException(ErrorCode.InconsistentGroupProtocol, $"group {GroupId} is a {group.Type} group");
        }

        return group.Members.Count > 0 && ClassicMetadata.IsProtocolName(group.Assignor) && group.Assignor != Session.ProtocolName;
    }

    /// <summary>Returns whether revoked tasks are closed, a warm-up task has caught up, or the leader sees other topics.</summary>
    private bool HasChanged(ClassicAssignment current) =>
        (isRevoking && Ownership.Owned.Active.IsSubsetOf(current.Granted.Active))
        || current.Target.Tasks.Warmup.Any(task => Instance.Tasks.Find(task)?.Status?.RestoreLag <= current.AcceptableLag)
        || (isLeader && leader.HaveTopicsChanged);

    private async Task JoinAsync(CancellationToken cancellation)
    {
        (isJoinNeeded, IsSettled) = (true, false);
        var subscription = new ClassicSubscription(
            Instance.Tasks.ProcessId.ToString(), Instance.Settings.Common.ClientRack, Instance.Options.Endpoint, Ownership.Owned,
            assignment?.Target ?? ClassicTarget.None, TaskProgress.Of(Instance.Tasks));
        var topics = Instance.Topology.Subtopologies.SelectMany(Instance.Topics.SourcesOf).Distinct();
        var joined = await Session.JoinAsync(ClassicMetadata.Write(subscription, topics, Session.Generation), cancellation)
            .ConfigureAwait(false);
        isLeader = joined.Leader == joined.MemberId;
        var assignments = isLeader ? await leader.AssignAsync(joined, cancellation).ConfigureAwait(false) : [];
        assignment = await Session.SyncAsync(assignments, cancellation).ConfigureAwait(false);
        (isJoinNeeded, isRevoking) = (false, !subscription.Owned.Active.IsSubsetOf(assignment.Granted.Active));
        Assign(assignment.Granted);
        Instance.Endpoints.Update(
        [
            .. assignment.Endpoints.Select(endpoint => new StreamsGroupHeartbeatResponse.EndpointToPartitions
            {
                UserEndpoint = new() { Host = endpoint.Address.Host, Port = (ushort)endpoint.Address.Port },
                ActivePartitions = PartitionsOf(endpoint.Tasks.Active),
                StandbyPartitions = PartitionsOf(endpoint.Tasks.Copies),
            }),
        ]);
    }

    private List<StreamsGroupHeartbeatResponse.TopicPartition> PartitionsOf(IEnumerable<StreamTaskId> tasks) =>
    [
        .. from part in Instance.Topology.Subtopologies
           from topic in Instance.Topics.SourcesOf(part)
           select new StreamsGroupHeartbeatResponse.TopicPartition
           {
               Topic = topic,
               Partitions = [.. tasks.Where(task => task.Subtopology == part.Id).Select(static task => task.Partition)],
           },
    ];
}
