using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Tests.Requests;

namespace ActorBroker.Tests.Transactions;

public sealed class TransactionRequestTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_end_of_a_transaction_is_in_each_of_its_partitions(bool isCommit)
    {
        var topic = $"ended-{isCommit}";
        using var producer = await Begin(topic, topic, partitions: 3);
        var (id, epoch) = (producer.ProducerId, producer.Epoch);
        Assert.Equal(ErrorCode.None, await producer.Add(topic, 0, 2));
        Assert.Equal("Ongoing", (await producer.Describe()).TransactionState);

        Assert.Equal(ErrorCode.None, await producer.End(isCommit));

        await producer.HasState(isCommit ? "CompleteCommit" : "CompleteAbort");
        Assert.Equal((id, epoch + 1), (producer.ProducerId, producer.Epoch));
        foreach (var partition in new[] { 0, 2 })
        {
            var marker = Assert.Single(await TransactionalClient.Markers(node.Address, topic, partition));
            Assert.Equal((id, producer.Epoch, isCommit, 0), (marker.ProducerId, marker.ProducerEpoch, marker.Marker.IsCommit, marker.Marker.CoordinatorEpoch));
        }

        Assert.Empty(await TransactionalClient.Markers(node.Address, topic, 1));
    }

    [Fact]
    public async Task One_transaction_follows_the_other()
    {
        using var producer = await Begin("many", "many");
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(ErrorCode.None, await producer.Add("many", 0));
            Assert.Equal(ErrorCode.None, await producer.End(isCommit: i % 2 == 0));
        }

        await producer.HasState("CompleteAbort");
        var markers = await TransactionalClient.Markers(node.Address, "many");
        Assert.Equal(Enumerable.Range(1, 20), markers.Select(marker => (int)marker.ProducerEpoch));
    }

    [Fact]
    public async Task A_producer_of_former_times_adds_partitions_itself_and_keeps_its_epoch()
    {
        using var producer = await Begin("classic", "classic", partitions: 2);
        var add = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = "classic",
            V3AndBelowProducerId = producer.ProducerId,
            V3AndBelowProducerEpoch = producer.Epoch,
            V3AndBelowTopics = [new() { Name = "classic", Partitions = [0, 1] }],
        };
        var end = new EndTxnRequest { TransactionalId = "classic", ProducerId = producer.ProducerId, ProducerEpoch = producer.Epoch, Committed = true };

        var added = await producer.Coordinator.Call<AddPartitionsToTxnResponse>(add, 3);
        var offsets = await producer.Coordinator.Call<AddOffsetsToTxnResponse>(
            new AddOffsetsToTxnRequest { TransactionalId = "classic", ProducerId = producer.ProducerId, ProducerEpoch = producer.Epoch, GroupId = "g" }, 3);
        var ongoing = await producer.Describe();
        var ended = await producer.Coordinator.Call<EndTxnResponse>(end, 4);
        await producer.HasState("CompleteCommit");
        var again = await producer.Coordinator.Call<EndTxnResponse>(end, 4);

        Assert.Equal([ErrorCode.None, ErrorCode.None], added.ResultsByTopicV3AndBelow[0].ResultsByPartition.Select(partition => partition.PartitionErrorCode));
        Assert.Equal([ErrorCode.None, ErrorCode.None, ErrorCode.None], new[] { offsets.ErrorCode, ended.ErrorCode, again.ErrorCode });
        Assert.Equal(["__consumer_offsets", "classic"], ongoing.Topics.Select(topic => topic.Topic).Order());
        Assert.Equal(producer.Epoch, Assert.Single(await TransactionalClient.Markers(node.Address, "classic", 1)).ProducerEpoch);
    }

    [Fact]
    public async Task A_new_producer_of_the_same_id_aborts_what_the_last_one_left_open_and_fences_it()
    {
        using var zombie = await Begin("fenced", "fenced");
        await zombie.Add("fenced", 0);
        using var successor = await TransactionalClient.Connect("fenced", node.Address);

        await successor.Init();

        Assert.Equal(zombie.ProducerId, successor.ProducerId);
        Assert.True(successor.Epoch > zombie.Epoch);
        Assert.False(Assert.Single(await TransactionalClient.Markers(node.Address, "fenced")).Marker.IsCommit);
        Assert.Equal(ErrorCode.ProducerFenced, await zombie.Add("fenced", 0));
        var end = new EndTxnRequest { TransactionalId = "fenced", ProducerId = zombie.ProducerId, ProducerEpoch = zombie.Epoch, Committed = true };
        Assert.Equal(ErrorCode.InvalidProducerEpoch, (await zombie.Coordinator.Call<EndTxnResponse>(end, 1)).ErrorCode);
        Assert.Equal(ErrorCode.ProducerFenced, (await zombie.Coordinator.Call<EndTxnResponse>(end, 2)).ErrorCode);
    }

    [Fact]
    public async Task A_transaction_that_is_open_for_too_long_is_aborted()
    {
        using var producer = await Begin("late", "late", timeoutMs: 100);
        await producer.Add("late", 0);

        await producer.HasState("CompleteAbort");

        Assert.False(Assert.Single(await TransactionalClient.Markers(node.Address, "late")).Marker.IsCommit);
        Assert.Equal(ErrorCode.ProducerFenced, await producer.Add("late", 0));
    }

    [Fact]
    public async Task The_first_producer_of_a_node_need_not_come_again_for_its_id()
    {
        var fresh = new RunningNode();
        await fresh.InitializeAsync();
        try
        {
            using var producer = await TransactionalClient.Connect("first", fresh.Address);
            await producer.Describe(); // by then its coordinator has loaded

            var answer = await producer.Coordinator.Call<InitProducerIdResponse>(new InitProducerIdRequest { TransactionalId = "first", TransactionTimeoutMs = 1000 }, 5);

            Assert.Equal((ErrorCode.None, 0), (answer.ErrorCode, answer.ProducerEpoch));
        }
        finally
        {
            await fresh.DisposeAsync();
        }
    }

    [Theory]
    [InlineData("", 1000, -1, -1, ErrorCode.InvalidRequest)]
    [InlineData("odd", 1000, 5, -1, ErrorCode.InvalidRequest)]
    [InlineData("odd", 0, -1, -1, ErrorCode.InvalidTransactionTimeout)]
    [InlineData("odd", 900_001, -1, -1, ErrorCode.InvalidTransactionTimeout)]
    public async Task A_producer_that_asks_for_nonsense_is_refused(string id, int timeoutMs, long producerId, short epoch, ErrorCode refusal)
    {
        using var producer = await TransactionalClient.Connect("odd", node.Address);
        await producer.Describe();

        var answer = await producer.Coordinator.Call<InitProducerIdResponse>(
            new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = timeoutMs, ProducerId = producerId, ProducerEpoch = epoch }, 5);

        Assert.Equal((refusal, -1L, -1), (answer.ErrorCode, answer.ProducerId, answer.ProducerEpoch));
    }

    [Fact]
    public async Task One_partition_that_cannot_be_added_keeps_the_others_out()
    {
        using var producer = await Begin("partial", "partial");
        var transaction = new AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction
        {
            TransactionalId = "partial",
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.Epoch,
            Topics = [new() { Name = "partial", Partitions = [0, 1] }],
        };

        var refused = await producer.Coordinator.Call<AddPartitionsToTxnResponse>(new AddPartitionsToTxnRequest { Transactions = [transaction] }, 5);
        var internals = await producer.Coordinator.Call<AddPartitionsToTxnResponse>(
            new AddPartitionsToTxnRequest { V3AndBelowTransactionalId = "partial", V3AndBelowTopics = [new() { Name = "__consumer_offsets", Partitions = [0] }, new() { Name = "partial", Partitions = [0] }] }, 3);

        Assert.Equal([ErrorCode.OperationNotAttempted, ErrorCode.UnknownTopicOrPartition], refused.ResultsByTransaction[0].TopicResults[0].ResultsByPartition.Select(partition => partition.PartitionErrorCode));
        Assert.Equal([ErrorCode.TopicAuthorizationFailed, ErrorCode.OperationNotAttempted], internals.ResultsByTopicV3AndBelow.Select(topic => topic.ResultsByPartition[0].PartitionErrorCode));
        Assert.Equal("Empty", (await producer.Describe()).TransactionState);
    }

    [Theory]
    [InlineData(4, ErrorCode.InvalidTxnState)]
    [InlineData(5, ErrorCode.TransactionAbortable)]
    public async Task A_leader_hears_which_partitions_are_in_a_transaction(short version, ErrorCode missing)
    {
        var name = $"verified-{version}";
        using var producer = await Begin(name, name, partitions: 2);
        await producer.Add(name, 1);
        var transaction = new AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction
        {
            TransactionalId = name,
            ProducerId = producer.ProducerId,
            ProducerEpoch = producer.Epoch,
            VerifyOnly = true,
            Topics = [new() { Name = name, Partitions = [0, 1] }],
        };

        var answer = await producer.Coordinator.Call<AddPartitionsToTxnResponse>(new AddPartitionsToTxnRequest { Transactions = [transaction] }, version);

        Assert.Equal([missing, ErrorCode.None], answer.ResultsByTransaction[0].TopicResults[0].ResultsByPartition.Select(partition => partition.PartitionErrorCode));
    }

    [Fact]
    public async Task Lists_can_be_filtered()
    {
        using var open = await Begin("listed-open", "listed");
        using var idle = await Begin("listed-idle", "listed");
        await open.Add("listed", 0);
        async Task<IEnumerable<string>> List(Action<ListTransactionsRequest> filter)
        {
            var request = new ListTransactionsRequest();
            filter(request);
            var answer = await open.Coordinator.Call<ListTransactionsResponse>(request, 2);
            Assert.Equal(ErrorCode.None, answer.ErrorCode);
            return answer.TransactionStates.Select(transaction => transaction.TransactionalId).Where(id => id.StartsWith("listed", StringComparison.Ordinal));
        }

        Assert.Equal(["listed-idle", "listed-open"], await List(_ => { }));
        Assert.Equal(["listed-open"], await List(request => request.StateFilters = ["Ongoing", "Odd"]));
        Assert.Equal(["listed-idle"], await List(request => request.ProducerIdFilters = [idle.ProducerId]));
        Assert.Equal(["listed-idle"], await List(request => request.TransactionalIdPattern = "listed-[ij].*"));
        Assert.Empty(await List(request => request.TransactionalIdPattern = "listed"));
        Assert.Empty(await List(request => request.DurationFilter = 3_600_000));
        await Eventually.Holds(async () => (await List(request => request.DurationFilter = 0)).SequenceEqual(["listed-open"]));
        var odd = await open.Coordinator.Call<ListTransactionsResponse>(new ListTransactionsRequest { StateFilters = ["Odd", "Empty"] }, 0);
        Assert.Equal(["Odd"], odd.UnknownStateFilters);
        Assert.Equal(ErrorCode.InvalidRegularExpression, (await open.Coordinator.Call<ListTransactionsResponse>(new ListTransactionsRequest { TransactionalIdPattern = "(" }, 2)).ErrorCode);
    }

    [Fact]
    public async Task An_administrator_can_end_what_no_coordinator_knows_of()
    {
        using var client = await WireClient.Connect(node.Address);
        await client.CreateTopic("hanging");
        var marker = new WriteTxnMarkersRequest.WritableTxnMarker
        {
            ProducerId = 77,
            ProducerEpoch = 3,
            CoordinatorEpoch = 5,
            Topics = [new() { Name = "hanging", PartitionIndexes = [0, 9] }],
        };

        var answer = await client.Call<WriteTxnMarkersResponse>(new WriteTxnMarkersRequest { Markers = [marker] }, 1);
        marker.CoordinatorEpoch = 4;
        var older = await client.Call<WriteTxnMarkersResponse>(new WriteTxnMarkersRequest { Markers = [marker] }, 2);

        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition], answer.Markers[0].Topics[0].Partitions.Select(partition => partition.ErrorCode));
        Assert.Equal(ErrorCode.TransactionCoordinatorFenced, older.Markers[0].Topics[0].Partitions[0].ErrorCode);
        Assert.Equal(77, Assert.Single(await TransactionalClient.Markers(node.Address, "hanging")).ProducerId);
    }

    [Fact]
    public async Task The_topic_of_the_coordinators_has_its_own_settings()
    {
        using var producer = await TransactionalClient.Connect("any", node.Address);

        var described = await producer.Coordinator.Call<DescribeConfigsResponse>(
            new DescribeConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "__transaction_state", ConfigurationKeys = ["cleanup.policy", "compression.type", "min.insync.replicas", "unclean.leader.election.enable"] }] }, 4);

        Assert.Equal(["compact", "uncompressed", "1", "false"], described.Results[0].Configs.OrderBy(config => config.Name).Select(config => config.Value));
    }

    [Fact]
    public async Task Clients_hear_at_which_level_transactions_are()
    {
        using var client = await WireClient.Connect(node.Address);

        var served = await client.Call<ApiVersionsResponse>(new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" }, 4);

        var supported = Assert.Single(served.SupportedFeatures, feature => feature.Name == "transaction.version");
        var finalised = Assert.Single(served.FinalizedFeatures, feature => feature.Name == "transaction.version");
        Assert.Equal((0, 2, 2), (supported.MinVersion, supported.MaxVersion, finalised.MaxVersionLevel));
        Assert.True(served.FinalizedFeaturesEpoch >= 0);
    }

    [Fact]
    public async Task Transactions_go_on_when_their_level_is_changed()
    {
        using var producer = await Begin("levelled", "levelled");
        await producer.Add("levelled", 0);
        foreach (var (level, change) in new (short, sbyte)[] { (0, 2), (1, 1), (2, 1) })
        {
            var updated = await producer.Coordinator.Call<UpdateFeaturesResponse>(
                new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "transaction.version", MaxVersionLevel = level, UpgradeType = change }] }, 2);
            Assert.Equal(ErrorCode.None, updated.ErrorCode);

            Assert.Equal(ErrorCode.None, await producer.End(isCommit: true));
            Assert.Equal(ErrorCode.None, await producer.Add("levelled", 0));
        }

        Assert.Equal(3, (await TransactionalClient.Markers(node.Address, "levelled")).Count);
    }

    private async Task<TransactionalClient> Begin(string id, string topic, int partitions = 1, int timeoutMs = 60_000)
    {
        using (var client = await WireClient.Connect(node.Address))
        {
            var known = await client.Call<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = false }, 12);
            if (known.Topics[0].ErrorCode != ErrorCode.None)
            {
                await client.CreateTopic(topic, partitions);
            }
        }

        var producer = await TransactionalClient.Connect(id, node.Address);
        await producer.Init(timeoutMs);
        return producer;
    }
}
