using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>The requests of one member to the coordinator of a streams group (KIP-1071).</summary>
internal sealed class StreamsProtocolSession(StreamsInstance instance)
    : StreamGroupSession(instance.Topics.Cluster, instance.Options.ApplicationId)
{
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private const int UnknownEndpoints = -1;

    private readonly string memberId = Guid.NewGuid().ToString();
    private int endpointEpoch = UnknownEndpoints;

    public async Task<StreamsGroupHeartbeatResponse> HeartbeatAsync(ThreadAssignment owned, CancellationToken cancellation)
    {
        var request = new StreamsGroupHeartbeatRequest
        {
            GroupId = GroupId,
            MemberId = memberId,
            MemberEpoch = IsMember ? Generation : JoinEpoch,
            EndpointInformationEpoch = endpointEpoch,
            ActiveTasks = ToMessage(owned.Active),
            StandbyTasks = ToMessage(owned.Standby),
            WarmupTasks = ToMessage(owned.Warmup),
        };
        endpointEpoch = UnknownEndpoints;
        if (!IsMember)
        {
            Introduce(request);
        }

        var connection = await ConnectAsync(ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        if (connection.Versions.Choose(ApiKey.StreamsGroupHeartbeat) > 0)
        {
            AddOffsets(request);
        }

        var response = await connection.SendAsync<StreamsGroupHeartbeatResponse>(request, cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        Become(memberId, response.MemberEpoch);
        endpointEpoch = response.EndpointInformationEpoch;
        return response;
    }

    public override async Task LeaveAsync(CancellationToken cancellation)
    {
        ForgetEpoch();
        var request = new StreamsGroupHeartbeatRequest { GroupId = GroupId, MemberId = memberId, MemberEpoch = LeaveEpoch };
        await SendLeaveAsync<StreamsGroupHeartbeatResponse>(_ => request, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the group; null if there is no streams group with this id.</summary>
    public async Task<StreamsGroupDescribeResponse.DescribedGroup?> DescribeAsync(CancellationToken cancellation)
    {
        var request = new StreamsGroupDescribeRequest { GroupIds = [GroupId] };
        var group = (await SendAsync<StreamsGroupDescribeResponse>(request, cancellation).ConfigureAwait(false)).Groups.Single();
        return group.ErrorCode switch
        {
            ErrorCode.None => group,
            ErrorCode.GroupIdNotFound => null,
            _ => throw new KafkaException(group.ErrorCode, group.ErrorMessage ?? $"failed to describe group {GroupId}"),
        };
    }

    /// <summary>Returns whether the cluster has streams groups, and the group if it exists. Retries transient errors.</summary>
    public async Task<(bool IsSupported, StreamsGroupDescribeResponse.DescribedGroup? Group)> ProbeAsync(CancellationToken cancellation)
    {
        try
        {
            return (true, await RetryAsync(DescribeAsync, cancellation).ConfigureAwait(false));
        }
        catch (KafkaException error) when (error.Error == ErrorCode.UnsupportedVersion)
        {
            // The API is missing, streams.version is 0, or group.coordinator.rebalance.protocols omits the protocol.
            return (false, null);
        }
    }

    /// <summary>Sends the processors, for tools to display (KIP-1331). The coordinator repeats its request if this fails.</summary>
    public Task SendDescriptionAsync(CancellationToken cancellation) => SendAsync<StreamsGroupTopologyDescriptionUpdateResponse>(
        new StreamsGroupTopologyDescriptionUpdateRequest
        {
            GroupId = GroupId,
            MemberId = memberId,
            TopologyDescription = TopologyMessages.Describe(instance.Topology, GroupId),
        },
        cancellation);

    /// <summary>
    /// Makes an empty group forget its topology. The protocol has no update, and deleting the group would delete its
    /// offsets. But the first step of a classic join converts an empty group atomically, and adds no member.
    /// </summary>
    public async Task ClearTopologyAsync(CancellationToken cancellation)
    {
        var join = new JoinGroupRequest
        {
            GroupId = GroupId,
            SessionTimeoutMs = instance.Settings.Common.SessionTimeoutMs,
            RebalanceTimeoutMs = instance.Settings.Common.SessionTimeoutMs,
            ProtocolType = ConsumerProtocol.ProtocolType,
            Protocols = [new() { Name = "range", Metadata = ConsumerProtocol.WriteSubscription(new([], [], NoGeneration)) }],
        };
        var response = await SendAsync<JoinGroupResponse>(join, cancellation).ConfigureAwait(false);
        if (response.ErrorCode == ErrorCode.MemberIdRequired)
        {
            var leave = new LeaveGroupRequest { GroupId = GroupId, Members = [new() { MemberId = response.MemberId }] };
            await SendAsync<LeaveGroupResponse>(leave, cancellation).ConfigureAwait(false);
        }
    }

    protected override bool IsOutdated(ErrorCode error) => error == ErrorCode.StaleMemberEpoch;

    private static List<StreamsGroupHeartbeatRequest.TaskIds> ToMessage(IEnumerable<StreamTaskId> tasks) =>
    [
        .. tasks.GroupBy(static task => task.Subtopology, static task => task.Partition)
            .Select(static part => new StreamsGroupHeartbeatRequest.TaskIds { SubtopologyId = $"{part.Key}", Partitions = [.. part] }),
    ];

    private void Introduce(StreamsGroupHeartbeatRequest request)
    {
        request.Topology = TopologyMessages.ForJoin(instance.Topology, instance.Options);
        request.RebalanceTimeoutMs = instance.Settings.Common.MaxPollIntervalMs;
        request.RackId = instance.Settings.Common.ClientRack;
        request.ProcessId = instance.Tasks.ProcessId.ToString();
        request.ClientTags = [];
        request.UserEndpoint =
            instance.Options.Endpoint is { } endpoint ? new() { Host = endpoint.Host, Port = (ushort)endpoint.Port } : null;
    }

    /// <summary>Reports the local state. Brokers that support only version 0 reject these fields.</summary>
    private void AddOffsets(StreamsGroupHeartbeatRequest request)
    {
        (request.TaskOffsets, request.TaskEndOffsets) = ([], []);
        foreach (var (task, (sum, lag)) in TaskProgress.Of(instance.Tasks))
        {
            var subtopology = $"{task.Subtopology}";
            request.TaskOffsets.Add(new() { SubtopologyId = subtopology, Partition = task.Partition, Offset = sum });
            if (lag is not null)
            {
                request.TaskEndOffsets.Add(new() { SubtopologyId = subtopology, Partition = task.Partition, Offset = sum + lag.Value });
            }
        }
    }
}
