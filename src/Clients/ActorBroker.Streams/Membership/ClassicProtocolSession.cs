using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>
/// The requests of one member to the coordinator of a classic group. Each member has its own connections, because a join blocks
/// its connection until all other members have joined.
/// </summary>
internal sealed class ClassicProtocolSession(ConsumerOptions options, string applicationId, string protocolName)
    : StreamGroupSession(new ClusterClient(options, autoCreateTopics: false), applicationId), IDisposable
{
    public string ProtocolName => protocolName;

    public async Task<GroupDescription> DescribeAsync(CancellationToken cancellation)
    {
        if (Cluster.Snapshot.Brokers.Count == 0)
        {
            // Discovers the brokers that can name the coordinator while the bootstrap servers are down.
            await Cluster.RefreshAsync(cancellation).ConfigureAwait(false);
        }

        var connection = await ConnectAsync(ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        return await GroupDescriber.DescribeAsync(connection, GroupId, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Waits for the next generation, and commits with it from then on. That is safe before the assignment arrives, because the
    /// leader gives the tasks that the subscription lists as owned to no other member.
    /// </summary>
    public async Task<JoinGroupResponse> JoinAsync(byte[] subscription, CancellationToken cancellation)
    {
        while (true)
        {
            var request = new JoinGroupRequest
            {
                GroupId = GroupId,
                SessionTimeoutMs = options.SessionTimeoutMs,
                RebalanceTimeoutMs = options.SessionTimeoutMs, // a member rejoins in the background, without waiting for its thread
                MemberId = MemberId,
                ProtocolType = ConsumerProtocol.ProtocolType,
                Protocols = [new() { Name = protocolName, Metadata = subscription }],
            };
            var response = await SendAndWaitAsync<JoinGroupResponse>(request, cancellation).ConfigureAwait(false);
            if (response.ErrorCode == ErrorCode.MemberIdRequired && MemberId.Length == 0)
            {
                Become(response.MemberId, NoGeneration);
                continue;
            }

            Check(response.ErrorCode, "join");
            Become(response.MemberId, response.GenerationId);
            return response;
        }
    }

    /// <summary>Sends the leader's assignments, and returns that of this member.</summary>
    public async Task<ClassicAssignment> SyncAsync(
        List<SyncGroupRequest.SyncGroupRequestAssignment> assignments, CancellationToken cancellation)
    {
        var request = new SyncGroupRequest
        {
            GroupId = GroupId,
            GenerationId = Generation,
            MemberId = MemberId,
            ProtocolType = ConsumerProtocol.ProtocolType,
            ProtocolName = protocolName,
            Assignments = assignments,
        };
        var response = await SendAndWaitAsync<SyncGroupResponse>(request, cancellation).ConfigureAwait(false);
        Check(response.ErrorCode, "sync");
        return ClassicMetadata.ReadAssignment(response.Assignment);
    }

    /// <summary>Abandons a silent coordinator while the session can still be renewed on another connection.</summary>
    public async Task HeartbeatAsync(CancellationToken cancellation)
    {
        var request = new HeartbeatRequest { GroupId = GroupId, GenerationId = Generation, MemberId = MemberId };
        var connection = await ConnectAsync(ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(options.SessionTimeoutMs / 2);
        try
        {
            var response = await connection.SendAsync<HeartbeatResponse>(request, limit.Token).ConfigureAwait(false);
            Check(response.ErrorCode, "send a heartbeat to");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            connection.Dispose();
            Cluster.Selector.Avoid(connection.Address, isUnresponsive: true);
            throw new KafkaException(ErrorCode.RequestTimedOut, $"the coordinator of group {GroupId} did not answer a heartbeat");
        }
    }

    public override async Task LeaveAsync(CancellationToken cancellation)
    {
        var memberId = MemberId;
        Become("", NoGeneration);
        if (memberId.Length > 0)
        {
            await LeaveClassicGroupAsync(memberId, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Retries with the new generation if a rebalance completes meanwhile, so that the transaction is not aborted.</summary>
    public override Task SendOffsetsAsync(
        KafkaProducer producer, Dictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation) =>
        producer.SendMemberOffsetsAsync(offsets, () => Metadata, cancellation);

    public override void OnFailed(KafkaException error)
    {
        base.OnFailed(error);
        Cluster.RequestRefresh();
    }

    public void Dispose() => Cluster.Dispose();

    protected override bool IsOutdated(ErrorCode error) => error is ErrorCode.IllegalGeneration or ErrorCode.RebalanceInProgress;

    private async Task<T> SendAndWaitAsync<T>(IApiRequest request, CancellationToken cancellation)
        where T : IApiResponse, new()
    {
        var connection = await ConnectAsync(ConnectionPurpose.Coordinator, cancellation).ConfigureAwait(false);
        var version = connection.Versions.Choose(request.ApiKey);
        return await connection.SendAsync<T>(request, version, cancellation, options.SessionTimeoutMs).ConfigureAwait(false);
    }

    private void Check(ErrorCode error, string action)
    {
        if (error == ErrorCode.UnknownMemberId)
        {
            Become("", NoGeneration);
        }

        KafkaException.ThrowIf(error, $"failed to {action} group {GroupId}");
    }
}
