using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Access;

/// <summary>A request that needs the right of a row.</summary>
/// <param name="Request">Made anew for each call.</param>
/// <param name="Version">Null: the newest one that names topics.</param>
/// <param name="IsRefused">How a refusal shows that is no error code.</param>
/// <param name="Before">Another request that has to come first.</param>
internal sealed record AccessSample(Func<IApiRequest> Request, short? Version = null, Func<IApiResponse, bool>? IsRefused = null, Func<IApiRequest>? Before = null);

/// <summary>Requests about what <see cref="AccessNode"/> has: topic t, group g, groups with members, and the open transaction x.</summary>
internal sealed class AccessSamples(Guid topic)
{
    /// <summary>The request for a row; null when there is none.</summary>
    public AccessSample? Of(AccessRow row) => (row.Api, row.Operation, row.Type) switch
    {
        (ApiKey.Produce, AclOperation.Write, ResourceType.TransactionalId) => new(() => Produce("x", new BatchProperties { ProducerId = 7, BaseSequence = 0, IsTransactional = true })),
        (ApiKey.Produce, _, _) => new(() => Produce(null, BatchProperties.Default)),
        (ApiKey.Fetch, AclOperation.ClusterAction, _) => new(() => Fetch(2)),
        (ApiKey.Fetch, _, _) => new(() => Fetch(-1)),
        (ApiKey.ListOffsets, _, _) => new(static () => new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = "t", Partitions = [new() { Timestamp = -1 }] }] }),
        (ApiKey.Metadata, AclOperation.Create, _) => new(static () => new MetadataRequest { Topics = [new() { Name = "missing" }], AllowAutoTopicCreation = true }),
        (ApiKey.Metadata, _, ResourceType.Cluster) => new(static () => new MetadataRequest { Topics = [], IncludeClusterAuthorizedOperations = true }, 10, static response => ((MetadataResponse)response).ClusterAuthorizedOperations == 0),
        (ApiKey.Metadata, _, _) => new(static () => new MetadataRequest { Topics = [new() { Name = "t" }] }),
        (ApiKey.OffsetCommit, _, _) => new(static () => Commit("g")),
        (ApiKey.OffsetFetch, _, _) => new(static () => new OffsetFetchRequest { Groups = [new() { GroupId = "g", Topics = [new() { Name = "t", PartitionIndexes = [0] }] }] }),
        (ApiKey.FindCoordinator, _, ResourceType.Group) => new(static () => new FindCoordinatorRequest { CoordinatorKeys = ["g"] }),
        (ApiKey.FindCoordinator, _, ResourceType.TransactionalId) => new(static () => new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = ["x"] }),
        (ApiKey.FindCoordinator, _, _) => new(() => new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [$"g:{topic}:0"] }),
        (ApiKey.JoinGroup, _, _) => new(static () => new JoinGroupRequest { GroupId = "new", SessionTimeoutMs = 10_000, ProtocolType = "consumer", Protocols = [new() { Name = "range" }] }),
        (ApiKey.Heartbeat, _, _) => new(static () => new HeartbeatRequest { GroupId = "g", MemberId = "nobody" }),
        (ApiKey.LeaveGroup, _, _) => new(static () => new LeaveGroupRequest { GroupId = "g", Members = [new() { MemberId = "nobody" }] }),
        (ApiKey.SyncGroup, _, _) => new(static () => new SyncGroupRequest { GroupId = "g", MemberId = "nobody", ProtocolType = "consumer", ProtocolName = "range" }),
        (ApiKey.DescribeGroups, _, _) => new(static () => new DescribeGroupsRequest { Groups = ["g"] }),
        (ApiKey.ListGroups, _, _) => new(static () => new ListGroupsRequest(), null, static response => ((ListGroupsResponse)response).Groups.Count == 0),
        (ApiKey.ApiVersions, _, _) => new(static () => new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }),
        (ApiKey.CreateTopics, _, _) => new(static () => new CreateTopicsRequest { Topics = [new() { Name = "new", NumPartitions = 1, ReplicationFactor = 1 }], ValidateOnly = true }),
        (ApiKey.DeleteTopics, _, _) => new(static () => new DeleteTopicsRequest { Topics = [new() { Name = "t" }] }),
        (ApiKey.DeleteRecords, _, _) => new(static () => new DeleteRecordsRequest { Topics = [new() { Name = "t", Partitions = [new()] }] }),
        (ApiKey.InitProducerId, _, ResourceType.TransactionalId) when row.Operation == AclOperation.Write => new(static () => new InitProducerIdRequest { TransactionalId = "y", TransactionTimeoutMs = 1_000 }),
        (ApiKey.InitProducerId, not AclOperation.TwoPhaseCommit, _) => new(static () => new InitProducerIdRequest { TransactionalId = null }),
        (ApiKey.OffsetForLeaderEpoch, _, _) => new(static () => new OffsetForLeaderEpochRequest { Topics = [new() { Topic = "t", Partitions = [new()] }] }),
        (ApiKey.AddPartitionsToTxn, _, ResourceType.Cluster) => new(static () => new AddPartitionsToTxnRequest { Transactions = [new() { TransactionalId = "y", Topics = [new() { Name = "t", Partitions = [0] }] }] }),
        (ApiKey.AddPartitionsToTxn, _, _) => new(static () => new AddPartitionsToTxnRequest { V3AndBelowTransactionalId = "y", V3AndBelowTopics = [new() { Name = "t", Partitions = [0] }] }, 3),
        (ApiKey.AddOffsetsToTxn, _, _) => new(static () => new AddOffsetsToTxnRequest { TransactionalId = "y", GroupId = "g" }),
        (ApiKey.EndTxn, _, _) => new(static () => new EndTxnRequest { TransactionalId = "y" }),
        (ApiKey.WriteTxnMarkers, _, _) => new(static () => new WriteTxnMarkersRequest { Markers = [new() { ProducerId = 99, Topics = [new() { Name = "t", PartitionIndexes = [0] }] }] }),
        (ApiKey.TxnOffsetCommit, _, _) => new(static () => new TxnOffsetCommitRequest { TransactionalId = "y", GroupId = "g", Topics = [new() { Name = "t", Partitions = [new()] }] }),
        (ApiKey.DescribeProducers, _, _) => new(static () => new DescribeProducersRequest { Topics = [new() { Name = "t", PartitionIndexes = [0] }] }),
        (ApiKey.DescribeTransactions, _, ResourceType.Topic) => new(static () => new DescribeTransactionsRequest { TransactionalIds = ["x"] }, null, static response => ((DescribeTransactionsResponse)response).TransactionStates[0].Topics.Count == 0),
        (ApiKey.DescribeTransactions, _, _) => new(static () => new DescribeTransactionsRequest { TransactionalIds = ["x"] }),
        (ApiKey.ListTransactions, _, _) => new(static () => new ListTransactionsRequest(), null, static response => ((ListTransactionsResponse)response).TransactionStates.Count == 0),
        (ApiKey.DescribeTopicPartitions, _, _) => new(static () => new DescribeTopicPartitionsRequest { Topics = [new() { Name = "t" }], ResponsePartitionLimit = 10 }),
        _ => OfCluster(row) ?? OfGroups(row),
    };

    private static AccessSample? OfCluster(AccessRow row) => (row.Api, row.Operation, row.Type) switch
    {
        (ApiKey.DescribeAcls, _, _) => new(static () => new DescribeAclsRequest { ResourceTypeFilter = 1, PatternTypeFilter = 1, Operation = 1, PermissionType = 1 }),
        (ApiKey.CreateAcls, _, _) => new(static () => new CreateAclsRequest { Creations = [new() { ResourceType = 2, ResourceName = "t", Principal = "User:a", Host = "*", Operation = 3, PermissionType = 3 }] }),
        (ApiKey.DeleteAcls, _, _) => new(static () => new DeleteAclsRequest { Filters = [new() { ResourceTypeFilter = 2, ResourceNameFilter = "none", Operation = 1, PermissionType = 1 }] }),
        (ApiKey.DescribeConfigs, _, _) => new(() => new DescribeConfigsRequest { Resources = [new() { ResourceType = Settings(row.Type).Type, ResourceName = Settings(row.Type).Name }] }),
        (ApiKey.AlterConfigs, null, _) => new(static () => new AlterConfigsRequest { Resources = [new() { ResourceType = 8, ResourceName = "1" }] }),
        (ApiKey.AlterConfigs, _, _) => new(() => new AlterConfigsRequest { Resources = [new() { ResourceType = Settings(row.Type).Type, ResourceName = Settings(row.Type).Name }] }),
        (ApiKey.IncrementalAlterConfigs, AclOperation.AlterConfigs, _) when row.Where == "broker" => new(static () => new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 8, ResourceName = "1" }] }),
        (ApiKey.IncrementalAlterConfigs, AclOperation.AlterConfigs, _) => new(() => new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = Settings(row.Type).Type, ResourceName = Settings(row.Type).Name }] }),
        (ApiKey.AlterReplicaLogDirs, _, _) => new(static () => new AlterReplicaLogDirsRequest { Dirs = [new() { Path = "/", Topics = [new() { Name = "t", Partitions = [0] }] }] }),
        (ApiKey.DescribeLogDirs, _, _) => new(static () => new DescribeLogDirsRequest { Topics = null }),
        (ApiKey.CreatePartitions, _, _) => new(static () => new CreatePartitionsRequest { Topics = [new() { Name = "t", Count = 2, Assignments = null }] }),
        (ApiKey.ElectLeaders, _, _) => new(static () => new ElectLeadersRequest { TopicPartitions = [new() { Topic = "t", Partitions = [0] }] }),
        (ApiKey.AlterPartitionReassignments, _, _) => new(static () => new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "t", Partitions = [new() { Replicas = [1] }] }] }),
        (ApiKey.ListPartitionReassignments, _, _) => new(static () => new ListPartitionReassignmentsRequest { Topics = null }),
        (ApiKey.DescribeClientQuotas, _, _) => new(static () => new DescribeClientQuotasRequest()),
        (ApiKey.AlterClientQuotas, _, _) => new(static () => new AlterClientQuotasRequest { Entries = [new() { Entity = [new() { EntityType = "user", EntityName = "a" }], Ops = [new() { Key = "producer_byte_rate", Value = 1 }] }] }),
        (ApiKey.DescribeUserScramCredentials, _, _) => new(static () => new DescribeUserScramCredentialsRequest { Users = [new() { Name = "a" }] }),
        (ApiKey.AlterUserScramCredentials, _, _) => new(static () => new AlterUserScramCredentialsRequest { Deletions = [new() { Name = "a", Mechanism = 1 }] }),
        (ApiKey.DescribeQuorum, _, _) => new(static () => new DescribeQuorumRequest()),
        (ApiKey.UpdateFeatures, _, _) => new(static () => new UpdateFeaturesRequest()),
        (ApiKey.DescribeCluster, AclOperation.Describe, _) => new(static () => new DescribeClusterRequest { IncludeClusterAuthorizedOperations = true }, null, static response => ((DescribeClusterResponse)response).ClusterAuthorizedOperations == 0),
        (ApiKey.UnregisterBroker, _, _) => new(static () => new UnregisterBrokerRequest { BrokerId = 2 }),
        (ApiKey.ListConfigResources, _, _) => new(static () => new ListConfigResourcesRequest()),
        (ApiKey.AddRaftVoter, _, _) => new(static () => new AddRaftVoterRequest { VoterId = 2 }),
        (ApiKey.RemoveRaftVoter, _, _) => new(static () => new RemoveRaftVoterRequest { VoterId = 2 }),
        _ => null,
    };

    private AccessSample? OfGroups(AccessRow row) => (row.Api, row.Operation, row.Type) switch
    {
        (ApiKey.DeleteGroups, _, _) => new(static () => new DeleteGroupsRequest { GroupsNames = ["none"] }),
        (ApiKey.OffsetDelete, _, _) => new(static () => new OffsetDeleteRequest { GroupId = "g", Topics = [new() { Name = "t", Partitions = [new() { PartitionIndex = 9 }] }] }),
        (ApiKey.ConsumerGroupHeartbeat, _, _) => new(static () => ConsumerHeartbeat()),
        (ApiKey.ConsumerGroupDescribe, _, _) => new(static () => new ConsumerGroupDescribeRequest { GroupIds = [AccessNode.Consumers] }),
        (ApiKey.StreamsGroupHeartbeat, AclOperation.Create, _) => new(
            static () => StreamsHeartbeat(), null, static response => ((StreamsGroupHeartbeatResponse)response).Status?.Exists(static status => status.StatusDetail.Contains("Unauthorized to CREATE", StringComparison.Ordinal)) ?? false),
        (ApiKey.StreamsGroupHeartbeat, _, _) => new(static () => StreamsHeartbeat()),
        (ApiKey.StreamsGroupTopologyDescriptionUpdate, _, _) =>
            new(static () => new StreamsGroupTopologyDescriptionUpdateRequest { GroupId = AccessNode.Streams, MemberId = "m" }),
        (ApiKey.StreamsGroupDescribe, _, _) => new(static () => new StreamsGroupDescribeRequest { GroupIds = [AccessNode.Streams] }),
        (ApiKey.ShareGroupHeartbeat, _, _) => new(static () => ShareHeartbeat(0)),
        (ApiKey.ShareGroupDescribe, _, _) => new(static () => new ShareGroupDescribeRequest { GroupIds = [AccessNode.Shares] }),
        (ApiKey.ShareFetch, _, _) => new(() => ShareFetch()),
        (ApiKey.ShareAcknowledge, _, _) => new(
            () => new ShareAcknowledgeRequest { GroupId = AccessNode.Shares, MemberId = "reader", ShareSessionEpoch = 1, Topics = [new() { TopicId = topic, Partitions = [new() { AcknowledgementBatches = [new() { AcknowledgeTypes = [1] }] }] }] },
            Before: () => ShareFetch()),
        (ApiKey.DescribeShareGroupOffsets, _, _) => new(static () => new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = AccessNode.Shares, Topics = [new() { TopicName = "t", Partitions = [0] }] }] }),
        (ApiKey.AlterShareGroupOffsets, _, _) => new(static () => new AlterShareGroupOffsetsRequest { GroupId = "none", Topics = [new() { TopicName = "t", Partitions = [new()] }] }),
        (ApiKey.DeleteShareGroupOffsets, _, _) => new(static () => new DeleteShareGroupOffsetsRequest { GroupId = "none-2", Topics = [new() { TopicName = "t" }] }),
        (ApiKey.InitializeShareGroupState, _, _) => new(() => new InitializeShareGroupStateRequest { GroupId = "states", Topics = [new() { TopicId = topic, Partitions = [new()] }] }),
        (ApiKey.ReadShareGroupState, _, _) => new(() => new ReadShareGroupStateRequest { GroupId = "states", Topics = [new() { TopicId = topic, Partitions = [new()] }] }),
        (ApiKey.WriteShareGroupState, _, _) => new(() => new WriteShareGroupStateRequest { GroupId = "states", Topics = [new() { TopicId = topic, Partitions = [new()] }] }),
        (ApiKey.DeleteShareGroupState, _, _) => new(() => new DeleteShareGroupStateRequest { GroupId = "states", Topics = [new() { TopicId = topic, Partitions = [new()] }] }),
        (ApiKey.ReadShareGroupStateSummary, _, _) => new(() => new ReadShareGroupStateSummaryRequest { GroupId = "states", Topics = [new() { TopicId = topic, Partitions = [new()] }] }),
        _ => null,
    };

    public static OffsetCommitRequest Commit(string group) => new() { GroupId = group, GenerationIdOrMemberEpoch = -1, Topics = [new() { Name = "t", Partitions = [new() { CommittedOffset = 1, CommittedMetadata = "" }] }] };

    public static ConsumerGroupHeartbeatRequest ConsumerHeartbeat() =>
        new() { GroupId = AccessNode.Consumers, MemberId = "m", RebalanceTimeoutMs = 10_000, SubscribedTopicNames = ["t"], TopicPartitions = [] };

    public static ShareGroupHeartbeatRequest ShareHeartbeat(int epoch) => new() { GroupId = AccessNode.Shares, MemberId = "m", MemberEpoch = epoch, SubscribedTopicNames = epoch == 0 ? ["t"] : null };

    public static StreamsGroupHeartbeatRequest StreamsHeartbeat() => new()
    {
        GroupId = AccessNode.Streams,
        MemberId = "m",
        RebalanceTimeoutMs = 10_000,
        ProcessId = "process",
        ActiveTasks = [],
        StandbyTasks = [],
        WarmupTasks = [],
        Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = ["t"], StateChangelogTopics = [new() { Name = "store-changelog" }] }] },
    };

    private static ProduceRequest Produce(string? transactionalId, BatchProperties properties)
    {
        using var builder = new RecordBatchBuilder(properties);
        builder.Append(1_700_000_000_000, "k"u8, "v"u8);
        return new ProduceRequest { TransactionalId = transactionalId, Acks = -1, TimeoutMs = 10_000, TopicData = [new() { Name = "t", PartitionData = [new() { Records = new MemoryRecords(builder.BuildArray()) }] }] };
    }

    private static FetchRequest Fetch(int replica) => new() { ReplicaId = replica, SessionEpoch = -1, Topics = [new() { Topic = "t", Partitions = [new() { PartitionMaxBytes = 1_000 }] }] };

    private ShareFetchRequest ShareFetch() =>
        new() { GroupId = AccessNode.Shares, MemberId = "reader", MaxRecords = 1, BatchSize = 1, MaxBytes = 1_000, Topics = [new() { TopicId = topic, Partitions = [new()] }] };

    private static (sbyte Type, string Name) Settings(ResourceType? type) => type switch
    {
        ResourceType.Topic => (2, "t"),
        ResourceType.Group => (32, "g"),
        _ => (4, "1"),
    };
}
