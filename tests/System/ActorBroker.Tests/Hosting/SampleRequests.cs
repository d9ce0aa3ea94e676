using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;

namespace ActorBroker.Tests.Hosting;

/// <summary>One sensible request of each API, in the shape that a version has, about a topic and a group of the sample's own.</summary>
internal sealed class SampleRequests
{
    private const sbyte TopicResource = 2;
    private static readonly Dictionary<ApiKey, Func<SampleRequests, short, IApiRequest>> Makers = new()
    {
        [ApiKey.ApiVersions] = (_, _) => new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1.0" },
        [ApiKey.Metadata] = (s, version) => new MetadataRequest { Topics = [new() { Name = s.topic }] },
        [ApiKey.Produce] = (s, version) => new ProduceRequest { Acks = 1, TimeoutMs = 1000, TopicData = [new() { Name = s.topic, TopicId = s.TopicId(), PartitionData = [new() { Index = 0, Records = Records(version) }] }] },
        [ApiKey.Fetch] = (s, _) => s.Fetch(),
        [ApiKey.ListOffsets] = (s, _) => new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = s.topic, Partitions = [new() { PartitionIndex = 0, Timestamp = -1 }] }] },
        [ApiKey.OffsetForLeaderEpoch] = (s, _) => new OffsetForLeaderEpochRequest { Topics = [new() { Topic = s.topic, Partitions = [new() { Partition = 0, LeaderEpoch = 0 }] }] },
        [ApiKey.DeleteRecords] = (s, _) => new DeleteRecordsRequest { TimeoutMs = 1000, Topics = [new() { Name = s.topic, Partitions = [new() { PartitionIndex = 0, Offset = 1 }] }] },
        [ApiKey.InitProducerId] = (_, _) => new InitProducerIdRequest { TransactionalId = null, TransactionTimeoutMs = 1000 },
        [ApiKey.AddPartitionsToTxn] = (s, version) => s.AddPartitions(version, s.InitProducer()),
        [ApiKey.AddOffsetsToTxn] = (s, _) => s.AddOffsets(s.InitProducer()),
        [ApiKey.TxnOffsetCommit] = (s, _) => s.CommitInTransaction(),
        [ApiKey.EndTxn] = (s, _) => s.EndTransaction(),
        [ApiKey.WriteTxnMarkers] = (s, _) => new WriteTxnMarkersRequest { Markers = [new() { ProducerId = 99, Topics = [new() { Name = s.topic, PartitionIndexes = [0] }] }] },
        [ApiKey.DescribeTransactions] = (s, _) => s.DescribeTransaction(),
        [ApiKey.ListTransactions] = (_, _) => new ListTransactionsRequest(),
        [ApiKey.CreateTopics] = (s, _) => new CreateTopicsRequest { TimeoutMs = 1000, Topics = [new() { Name = s.topic + "-new", NumPartitions = 1, ReplicationFactor = 1 }] },
        [ApiKey.DeleteTopics] = (s, version) => version < 6
            ? new DeleteTopicsRequest { TimeoutMs = 1000, TopicNames = [s.topic] }
            : new DeleteTopicsRequest { TimeoutMs = 1000, Topics = [new() { Name = s.topic }] },
        [ApiKey.CreatePartitions] = (s, _) => new CreatePartitionsRequest { TimeoutMs = 1000, Topics = [new() { Name = s.topic, Count = 3, Assignments = null }] },
        [ApiKey.DescribeAcls] = (_, _) => new DescribeAclsRequest { ResourceTypeFilter = TopicResource, Operation = 1, PermissionType = 1 },
        [ApiKey.CreateAcls] = (s, _) => new CreateAclsRequest { Creations = [new() { ResourceType = TopicResource, ResourceName = s.topic, Principal = "User:a", Host = "*", Operation = 3, PermissionType = 3 }] },
        [ApiKey.DeleteAcls] = (s, _) => new DeleteAclsRequest { Filters = [new() { ResourceTypeFilter = TopicResource, ResourceNameFilter = s.topic, Operation = 1, PermissionType = 1 }] },
        [ApiKey.DescribeConfigs] = (s, _) => new DescribeConfigsRequest { Resources = [new() { ResourceType = TopicResource, ResourceName = s.topic, ConfigurationKeys = null }] },
        [ApiKey.AlterConfigs] = (s, _) => new AlterConfigsRequest { Resources = [new() { ResourceType = TopicResource, ResourceName = s.topic, Configs = [new() { Name = "retention.ms", Value = "1000" }] }] },
        [ApiKey.IncrementalAlterConfigs] = (s, _) => new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = TopicResource, ResourceName = s.topic, Configs = [new() { Name = "retention.ms", Value = "1000" }] }] },
        [ApiKey.ListConfigResources] = (_, _) => new ListConfigResourcesRequest(),
        [ApiKey.GetTelemetrySubscriptions] = (_, _) => new GetTelemetrySubscriptionsRequest(),
        [ApiKey.PushTelemetry] = (s, _) => s.PushTelemetry(),
        [ApiKey.UpdateFeatures] = (_, _) => new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "transaction.version", MaxVersionLevel = 2 }] },
        [ApiKey.SaslHandshake] = (_, _) => new SaslHandshakeRequest { Mechanism = "PLAIN" },
        [ApiKey.SaslAuthenticate] = (_, _) => new SaslAuthenticateRequest { AuthBytes = new byte[] { 1 } },
        [ApiKey.AlterUserScramCredentials] = (s, _) => new AlterUserScramCredentialsRequest { Upsertions = [new() { Name = s.group, Mechanism = 1, Iterations = 4096, Salt = new byte[] { 1 }, SaltedPassword = new byte[32] }] },
        [ApiKey.DescribeClientQuotas] = (_, _) => new DescribeClientQuotasRequest(),
        [ApiKey.AlterClientQuotas] = (s, _) => new AlterClientQuotasRequest
        {
            Entries = [new() { Entity = [new() { EntityType = "user", EntityName = s.group }], Ops = [new() { Key = "producer_byte_rate", Value = 1_000_000 }] }],
        },
        [ApiKey.DescribeUserScramCredentials] = (_, _) => new DescribeUserScramCredentialsRequest { Users = null },
        [ApiKey.CreateDelegationToken] = (_, _) => new CreateDelegationTokenRequest(),
        [ApiKey.RenewDelegationToken] = (_, _) => new RenewDelegationTokenRequest(),
        [ApiKey.ExpireDelegationToken] = (_, _) => new ExpireDelegationTokenRequest(),
        [ApiKey.DescribeDelegationToken] = (_, _) => new DescribeDelegationTokenRequest(),
        [ApiKey.DescribeCluster] = (_, _) => new DescribeClusterRequest(),
        [ApiKey.AlterPartitionReassignments] = (s, _) => new AlterPartitionReassignmentsRequest { TimeoutMs = 1000, Topics = [new() { Name = s.topic, Partitions = [new() { PartitionIndex = 0, Replicas = [1] }] }] },
        [ApiKey.ListPartitionReassignments] = (_, _) => new ListPartitionReassignmentsRequest { TimeoutMs = 1000, Topics = null },
        [ApiKey.ElectLeaders] = (s, _) => new ElectLeadersRequest { TimeoutMs = 1000, TopicPartitions = [new() { Topic = s.topic, Partitions = [0] }] },
        [ApiKey.UnregisterBroker] = (_, _) => new UnregisterBrokerRequest { BrokerId = 99 },
        [ApiKey.DescribeQuorum] = (_, _) => new DescribeQuorumRequest { Topics = [new() { TopicName = "__cluster_metadata", Partitions = [new() { PartitionIndex = 0 }] }] },
        [ApiKey.AddRaftVoter] = (_, _) => new AddRaftVoterRequest { ClusterId = null, TimeoutMs = 1000, VoterId = 1, VoterDirectoryId = Guid.NewGuid() },
        [ApiKey.RemoveRaftVoter] = (_, _) => new RemoveRaftVoterRequest { ClusterId = null, VoterId = 99, VoterDirectoryId = Guid.NewGuid() },
        [ApiKey.DescribeProducers] = (s, _) => new DescribeProducersRequest { Topics = [new() { Name = s.topic, PartitionIndexes = [0] }] },
        [ApiKey.DescribeTopicPartitions] = (s, _) => new DescribeTopicPartitionsRequest { Topics = [new() { Name = s.topic }] },
        [ApiKey.DescribeLogDirs] = (_, _) => new DescribeLogDirsRequest { Topics = null },
        [ApiKey.AlterReplicaLogDirs] = (s, _) => s.StayInDirectory(),
        [ApiKey.FindCoordinator] = (s, version) => version < 4 ? new FindCoordinatorRequest { Key = s.group } : new FindCoordinatorRequest { CoordinatorKeys = [s.group] },
        [ApiKey.JoinGroup] = (s, _) => new JoinGroupRequest { GroupId = s.group, SessionTimeoutMs = 10_000, ProtocolType = "consumer", Protocols = [new() { Name = "range", Metadata = new byte[] { 1 } }] },
        [ApiKey.SyncGroup] = (s, _) => new SyncGroupRequest { GroupId = s.group, MemberId = "nobody", ProtocolType = "consumer", ProtocolName = "range" },
        [ApiKey.Heartbeat] = (s, _) => new HeartbeatRequest { GroupId = s.group, MemberId = "nobody" },
        [ApiKey.LeaveGroup] = (s, version) => version < 3
            ? new LeaveGroupRequest { GroupId = s.group, MemberId = "nobody" }
            : new LeaveGroupRequest { GroupId = s.group, Members = [new() { MemberId = "nobody" }] },
        [ApiKey.OffsetCommit] = (s, _) => new OffsetCommitRequest { GroupId = s.group, Topics = [new() { Name = s.topic, TopicId = s.TopicId(), Partitions = [new() { PartitionIndex = 0, CommittedOffset = 1, CommittedMetadata = "" }] }] },
        [ApiKey.OffsetFetch] = (s, version) => version < 8
            ? new OffsetFetchRequest { GroupId = s.group, Topics = [new() { Name = s.topic, PartitionIndexes = [0] }] }
            : new OffsetFetchRequest { Groups = [new() { GroupId = s.group, Topics = [new() { Name = s.topic, TopicId = s.TopicId(), PartitionIndexes = [0] }] }] },
        [ApiKey.OffsetDelete] = (s, _) => new OffsetDeleteRequest { GroupId = s.group, Topics = [new() { Name = s.topic, Partitions = [new() { PartitionIndex = 0 }] }] },
        [ApiKey.ListGroups] = (_, _) => new ListGroupsRequest(),
        [ApiKey.DescribeGroups] = (s, _) => new DescribeGroupsRequest { Groups = [s.group] },
        [ApiKey.ConsumerGroupHeartbeat] = (s, _) => new ConsumerGroupHeartbeatRequest { GroupId = s.group + "-new", MemberId = "somebody", RebalanceTimeoutMs = 10_000, SubscribedTopicNames = [s.topic], TopicPartitions = [] },
        [ApiKey.ConsumerGroupDescribe] = (s, _) => new ConsumerGroupDescribeRequest { GroupIds = [s.group] },
        [ApiKey.StreamsGroupHeartbeat] = (s, _) => new StreamsGroupHeartbeatRequest
        {
            GroupId = s.group + "-streams", MemberId = "somebody", RebalanceTimeoutMs = 10_000, ProcessId = "process", ActiveTasks = [], StandbyTasks = [], WarmupTasks = [],
            Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = [s.topic] }] },
        },
        [ApiKey.StreamsGroupTopologyDescriptionUpdate] = (s, _) =>
            new StreamsGroupTopologyDescriptionUpdateRequest { GroupId = s.group + "-streams", MemberId = "somebody" },
        [ApiKey.StreamsGroupDescribe] = (s, _) => new StreamsGroupDescribeRequest { GroupIds = [s.group] },
        [ApiKey.UnregisterController] = (_, _) => new UnregisterControllerRequest { ControllerId = 99 },
        [ApiKey.ShareGroupHeartbeat] = (s, _) => new ShareGroupHeartbeatRequest { GroupId = s.group + "-shares", MemberId = "somebody", SubscribedTopicNames = [s.topic] },
        [ApiKey.ShareGroupDescribe] = (s, _) => new ShareGroupDescribeRequest { GroupIds = [s.group] },
        [ApiKey.ShareFetch] = (s, _) => new ShareFetchRequest { GroupId = s.group, MemberId = "somebody", MaxRecords = 10, BatchSize = 10, Topics = [new() { TopicId = s.WithShareState(), Partitions = [new() { PartitionIndex = 0 }] }] },
        [ApiKey.ShareAcknowledge] = (s, _) => new ShareAcknowledgeRequest { GroupId = s.group + "-shares", MemberId = "somebody", ShareSessionEpoch = 1 },
        [ApiKey.DescribeShareGroupOffsets] = (s, _) => new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = s.group + "-shares", Topics = [new() { TopicName = s.topic, Partitions = [0] }] }] },
        [ApiKey.AlterShareGroupOffsets] = (s, _) => new AlterShareGroupOffsetsRequest { GroupId = s.group + "-shares", Topics = [new() { TopicName = s.topic, Partitions = [new() { PartitionIndex = 0, StartOffset = 1 }] }] },
        [ApiKey.DeleteShareGroupOffsets] = (s, _) => new DeleteShareGroupOffsetsRequest { GroupId = s.group + "-shares", Topics = [new() { TopicName = s.topic }] },
        [ApiKey.InitializeShareGroupState] = (s, _) => s.BeginShareState(),
        [ApiKey.ReadShareGroupState] = (s, _) => new ReadShareGroupStateRequest { GroupId = s.group, Topics = [new() { TopicId = s.WithShareState(), Partitions = [new()] }] },
        [ApiKey.ReadShareGroupStateSummary] = (s, _) => new ReadShareGroupStateSummaryRequest { GroupId = s.group, Topics = [new() { TopicId = s.WithShareState(), Partitions = [new()] }] },
        [ApiKey.WriteShareGroupState] = (s, _) => new WriteShareGroupStateRequest { GroupId = s.group, Topics = [new() { TopicId = s.WithShareState(), Partitions = [new()] }] },
        [ApiKey.DeleteShareGroupState] = (s, _) => new DeleteShareGroupStateRequest { GroupId = s.group, Topics = [new() { TopicId = s.WithShareState(), Partitions = [new()] }] },
        [ApiKey.DeleteGroups] = (s, _) => new DeleteGroupsRequest { GroupsNames = [s.group] },
    };

    private readonly string topic;
    private readonly string group;
    private readonly IPEndPoint address;

    /// <summary>Creates the topic, with one record in partition 0, and the group, with one committed offset.</summary>
    public SampleRequests(IPEndPoint address, string name)
    {
        this.address = address;
        topic = "topic-" + name;
        group = "group-" + name;
        BrokerCalls.CreateTopic(address, topic, 2, new Dictionary<string, string>());
        using var connection = new WireConnection(address, 30_000);
        connection.Call<ProduceResponse>(BrokerCalls.Produce(topic, 0, TestBatch.Build([[1], [2]], -1, -1, -1, 1), acks: 1), BrokerCalls.ProduceVersion);
        AwaitCoordinator(connection);
        connection.Call<OffsetCommitResponse>((OffsetCommitRequest)Make(ApiKey.OffsetCommit, 2), 2);
    }

    public static IEnumerable<ApiKey> Keys => Makers.Keys;

    public IApiRequest Make(ApiKey key, short version) => Makers[key](this, version);

    private void AwaitCoordinator(WireConnection connection)
    {
        var deadline = DateTime.UtcNow.AddSeconds(30);
        while (connection.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = group }, 2).ErrorCode != ErrorCode.None
            || connection.Call<HeartbeatResponse>(new HeartbeatRequest { GroupId = group, MemberId = "nobody" }, 2).ErrorCode == ErrorCode.CoordinatorLoadInProgress)
        {
            Assert.True(DateTime.UtcNow < deadline, "no coordinator within 30 s");
        }
    }

    /// <summary>A transactional id, which is that of the group, gets a producer id.</summary>
    private InitProducerIdResponse InitProducer()
    {
        using var connection = new WireConnection(address, 30_000);
        var deadline = DateTime.UtcNow.AddSeconds(30);
        while (true)
        {
            connection.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = group, KeyType = 1 }, 2);
            var answer = connection.Call<InitProducerIdResponse>(new InitProducerIdRequest { TransactionalId = group, TransactionTimeoutMs = 60_000 }, 4);
            if (answer.ErrorCode == ErrorCode.None)
            {
                return answer;
            }

            Assert.True(DateTime.UtcNow < deadline, $"no producer id within 30 s: {answer.ErrorCode}");
        }
    }

    private AddPartitionsToTxnRequest AddPartitions(short version, InitProducerIdResponse producer) => version < 4
        ? new()
        {
            V3AndBelowTransactionalId = group,
            V3AndBelowProducerId = producer.ProducerId,
            V3AndBelowProducerEpoch = producer.ProducerEpoch,
            V3AndBelowTopics = [new() { Name = topic, Partitions = [0] }],
        }
        : new()
        {
            Transactions = [new() { TransactionalId = group, ProducerId = producer.ProducerId, ProducerEpoch = producer.ProducerEpoch, Topics = [new() { Name = topic, Partitions = [0] }] }],
        };

    private AddOffsetsToTxnRequest AddOffsets(InitProducerIdResponse producer) =>
        new() { TransactionalId = group, ProducerId = producer.ProducerId, ProducerEpoch = producer.ProducerEpoch, GroupId = group };

    private TxnOffsetCommitRequest CommitInTransaction()
    {
        var producer = InitProducer();
        using var connection = new WireConnection(address, 30_000);
        connection.Call<AddOffsetsToTxnResponse>(AddOffsets(producer), 3);
        return new TxnOffsetCommitRequest
        {
            TransactionalId = group,
            GroupId = group,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.ProducerEpoch,
            Topics = [new() { Name = topic, TopicId = TopicId(), Partitions = [new() { PartitionIndex = 0, CommittedOffset = 1 }] }],
        };
    }

    private DescribeTransactionsRequest DescribeTransaction()
    {
        InitProducer();
        return new DescribeTransactionsRequest { TransactionalIds = [group] };
    }

    private EndTxnRequest EndTransaction()
    {
        var producer = InitProducer();
        using var connection = new WireConnection(address, 30_000);
        connection.Call<AddPartitionsToTxnResponse>(AddPartitions(3, producer), 3);
        return new EndTxnRequest { TransactionalId = group, ProducerId = producer.ProducerId, ProducerEpoch = producer.ProducerEpoch, Committed = true };
    }

    private InitializeShareGroupStateRequest BeginShareState()
    {
        WithShareState();
        return new InitializeShareGroupStateRequest { GroupId = group, Topics = [new() { TopicId = TopicId(), Partitions = [new() { StateEpoch = 1 }] }] };
    }

    /// <summary>The group has a state for partition 0, which takes as long as the topic of these states needs to be there.</summary>
    /// <returns>The id of the topic that it reads.</returns>
    private Guid WithShareState()
    {
        var id = TopicId();
        using var connection = new WireConnection(address, 30_000);
        connection.Call<FindCoordinatorResponse>(new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [$"{group}:{id}:0"] }, 6);
        var request = new InitializeShareGroupStateRequest { GroupId = group, Topics = [new() { TopicId = id, Partitions = [new()] }] };
        var deadline = DateTime.UtcNow.AddSeconds(30);
        while (connection.Call<InitializeShareGroupStateResponse>(request, 0).Results[0].Partitions[0] is { ErrorCode: not ErrorCode.None } refused)
        {
            Assert.True(DateTime.UtcNow < deadline, $"no state within 30 s: {refused.ErrorCode}");
        }

        return id;
    }

    private PushTelemetryRequest PushTelemetry()
    {
        using var connection = new WireConnection(address);
        var asked = connection.Call<GetTelemetrySubscriptionsResponse>(new GetTelemetrySubscriptionsRequest(), 0);
        return new PushTelemetryRequest { ClientInstanceId = asked.ClientInstanceId, SubscriptionId = asked.SubscriptionId };
    }

    private AlterReplicaLogDirsRequest StayInDirectory()
    {
        using var connection = new WireConnection(address);
        var directories = connection.Call<DescribeLogDirsResponse>(new DescribeLogDirsRequest { Topics = [new() { Topic = topic, Partitions = [0] }] }, 4).Results;
        var path = directories.Single(directory => directory.Topics.Count > 0).LogDir;
        return new AlterReplicaLogDirsRequest { Dirs = [new() { Path = path, Topics = [new() { Name = topic, Partitions = [0] }] }] };
    }

    private FetchRequest Fetch() => new()
    {
        MaxWaitMs = 0,
        MinBytes = 0,
        Topics = [new() { Topic = topic, TopicId = TopicId(), Partitions = [new() { Partition = 0, FetchOffset = 0, PartitionMaxBytes = 1 << 20 }] }],
    };

    /// <summary>Requests give name and id of a topic; each version takes what it has a place for.</summary>
    private Guid TopicId()
    {
        using var connection = new WireConnection(address);
        return connection.Call<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = topic }] }, 12).Topics[0].TopicId;
    }

    /// <summary>What a producer of that time sent: messages of magic 0, then 1, then batches.</summary>
    private static MemoryRecords Records(short produceVersion)
    {
        if (produceVersion >= 3)
        {
            return new MemoryRecords(TestBatch.Build([[1], [2]], -1, -1, -1, 1));
        }

        using var set = new PooledBytes();
        MessageSetWriter.Append(set, (byte)(produceVersion < 2 ? 0 : 1), 0, CompressionCodec.None, TimestampType.CreateTime, 1, default, (byte[])[1]);
        return new MemoryRecords(set.Span.ToArray());
    }
}
