using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Server.Fetching;
using ActorBroker.Server.Network;
using ActorBroker.Server.Sharing;
using ActorBroker.Server.Streams;
using ActorBroker.Server.Telemetry;
using ActorBroker.Server.Transactions;

namespace ActorBroker.Server.Handlers;

/// <summary>The APIs that a node serves. ApiVersions lists exactly these.</summary>
public static class ServedApis
{
    /// <param name="leaders">Who is asked when records of a transaction come to a partition; the node's own by default.</param>
    /// <param name="clientMetrics">Takes what clients measure; null for nobody: then no client is asked for it, as with Kafka.</param>
    public static HandlerTable Create(
        Broker broker, GroupCoordinators groups, NodeTransactions transactions, NodeShares shares, ITransactionPartitions? leaders = null, IClientMetricsReceiver? clientMetrics = null)
    {
        var gate = new TransactionGate(leaders ?? transactions, () => broker.Options.Producers);
        return new HandlerTable([.. Common(broker, groups, transactions, shares, gate), .. OfTransactions(broker, groups, transactions, gate), .. OfShareGroups(broker, groups, shares),
            .. OfLogins(broker), new StreamsGroupHeartbeatHandler(broker, groups, new ApplicationTopics(broker)), new StreamsGroupDescribeHandler(broker, groups),
            new StreamsGroupTopologyDescriptionUpdateHandler(broker, groups),
            .. clientMetrics is null ? [] : OfClientMetrics(broker, clientMetrics)]);
    }

    private static IApiHandler[] OfClientMetrics(Broker broker, IClientMetricsReceiver receiver)
    {
        var (clients, pushMaxBytes) = (new TelemetryClients(broker.Cluster, TimeProvider.System), broker.Options.ClientMetrics.PushMaxBytes);
        return [new GetTelemetrySubscriptionsHandler(clients, pushMaxBytes), new PushTelemetryHandler(clients, receiver, pushMaxBytes)];
    }

    private static IApiHandler[] OfLogins(Broker broker) =>
    [
        new SaslHandshakeHandler(),
        new SaslAuthenticateHandler(),
        new AlterUserScramCredentialsHandler(broker),
        new DescribeUserScramCredentialsHandler(broker),
        new CreateDelegationTokenHandler(broker),
        new RenewDelegationTokenHandler(broker),
        new ExpireDelegationTokenHandler(broker),
        new DescribeDelegationTokenHandler(broker),
    ];

    private static IApiHandler[] OfTransactions(Broker broker, GroupCoordinators groups, NodeTransactions transactions, TransactionGate gate) =>
    [
        new InitProducerIdHandler(broker, transactions.Coordinators),
        new AddPartitionsToTxnHandler(broker, transactions.Coordinators),
        new AddOffsetsToTxnHandler(broker, groups, transactions.Coordinators),
        new TxnOffsetCommitHandler(broker, groups, gate),
        new EndTxnHandler(transactions.Coordinators),
        new WriteTxnMarkersHandler(transactions.Ends),
        new DescribeTransactionsHandler(transactions.Coordinators),
        new ListTransactionsHandler(broker, transactions.Coordinators),
        new DescribeProducersHandler(broker),
    ];

    private static IApiHandler[] OfShareGroups(Broker broker, GroupCoordinators groups, NodeShares shares)
    {
        var (sessions, states) = (new ShareSessionCache(shares.Partitions, () => broker.Options.ShareGroups.MaxSessions), shares.States.Coordinators);
        return
        [
            new ShareGroupHeartbeatHandler(broker, groups),
            new ShareGroupDescribeHandler(broker, groups),
            new DescribeShareGroupOffsetsHandler(broker, groups, shares),
            new AlterShareGroupOffsetsHandler(broker, shares.Groups),
            new DeleteShareGroupOffsetsHandler(broker, shares.Groups),
            new ShareFetchHandler(broker, shares.Partitions, sessions),
            new ShareAcknowledgeHandler(broker, shares.Partitions, sessions),
            new InitializeShareGroupStateHandler(broker, states),
            new ReadShareGroupStateHandler(broker, states),
            new WriteShareGroupStateHandler(broker, states),
            new DeleteShareGroupStateHandler(broker, states),
            new ReadShareGroupStateSummaryHandler(broker, states),
        ];
    }

    private static IApiHandler[] Common(Broker broker, GroupCoordinators groups, NodeTransactions transactions, NodeShares shares, TransactionGate gate) =>
    [
        new ApiVersionsHandler(() => ClusterFeatures.Of(broker.Cluster.Image))
        {
            Identity = () => (broker.Cluster.ClusterId, broker.Options.Node.Id.Value),
        },
        new MetadataHandler(broker),
        new ProduceHandler(broker, gate),
        new FetchHandler(broker, new FetchSessionCache(broker.Options.Limits.FetchSessionSlots, broker.Options.Limits.FetchSessionPartitions, TimeProvider.System)),
        new ListOffsetsHandler(broker),
        new OffsetForLeaderEpochHandler(broker),
        new DeleteRecordsHandler(broker),
        new CreateTopicsHandler(broker),
        new DeleteTopicsHandler(broker),
        new CreatePartitionsHandler(broker),
        new AlterPartitionReassignmentsHandler(broker),
        new ListPartitionReassignmentsHandler(broker),
        new ElectLeadersHandler(broker),
        new UnregisterBrokerHandler(broker),
        new UnregisterControllerHandler(broker),
        new DescribeAclsHandler(broker),
        new CreateAclsHandler(broker),
        new DeleteAclsHandler(broker),
        new DescribeConfigsHandler(broker),
        new AlterConfigsHandler(broker),
        new IncrementalAlterConfigsHandler(broker),
        new ListConfigResourcesHandler(broker),
        new UpdateFeaturesHandler(broker),
        new DescribeClientQuotasHandler(broker),
        new AlterClientQuotasHandler(broker),
        new DescribeClusterHandler(broker),
        new DescribeQuorumHandler(broker),
        new AddRaftVoterHandler(broker),
        new RemoveRaftVoterHandler(broker),
        new DescribeTopicPartitionsHandler(broker),
        new DescribeLogDirsHandler(broker),
        new AlterReplicaLogDirsHandler(broker),
        new FindCoordinatorHandler(broker, groups, transactions.Coordinators, shares.States.Coordinators),
        new JoinGroupHandler(groups),
        new SyncGroupHandler(groups),
        new HeartbeatHandler(groups),
        new LeaveGroupHandler(groups),
        new OffsetCommitHandler(broker, groups),
        new OffsetFetchHandler(broker, groups),
        new OffsetDeleteHandler(broker, groups),
        new ConsumerGroupHeartbeatHandler(broker, groups),
        new ConsumerGroupDescribeHandler(broker, groups),
        new ListGroupsHandler(groups),
        new DescribeGroupsHandler(groups),
        new DeleteGroupsHandler(groups, shares.Groups),
    ];
}
