using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Testing;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Amqp.Tests.Bridge;

/// <summary>The services' topics and groups, as the clients of other makers see them. tests/Suites/Mirroring runs MirrorMaker.</summary>
public sealed class ServiceTopicTests(BridgeCluster cluster) : BridgeTest(cluster)
{
    private const string Definitions = "_actorbroker-queues";
    private const string Configs = "_actorbroker-connect-configs";
    private const string Offsets = "_actorbroker-connect-offsets";
    private const string Iceberg = "_actorbroker-iceberg-tables";
    private const string MirrorProducer = "connector-producer-MirrorSourceConnector-0";
    private const string MirrorAdmin = "a->b|MirrorCheckpointConnector|checkpoint-target-admin";

    [Theory]
    [InlineData(Definitions, true)]
    [InlineData("_actorbroker-queues-delay-5", true)]
    [InlineData("_actorbroker-queues-delay-held-0f", true)]
    [InlineData("_actorbroker-mqtt-retained", true)]
    [InlineData(Offsets, true)]
    [InlineData(Iceberg, true)]
    [InlineData("_confluent-ksql-actorbroker_query_CTAS_T_1-store-changelog", true)]
    [InlineData("_schemas", false)]
    [InlineData("queue.present", false)]
    public async Task Only_a_services_state_is_internal_and_our_own_tools_still_list_it(string topic, bool isInternal)
    {
        await EnsureAsync(topic);
        using var wire = Connect();

        var metadata = wire.Call<MetadataResponse>(new MetadataRequest { Topics = null }, 12);
        var described = wire.Call<DescribeTopicPartitionsResponse>(
            new DescribeTopicPartitionsRequest { Topics = [new() { Name = topic }], ResponsePartitionLimit = 10 }, 0);

        Assert.Equal(isInternal, metadata.Topics.Single(one => one.Name == topic).IsInternal);
        Assert.Equal(isInternal, described.Topics.Single().IsInternal);
        Assert.Contains(await Kafka.Admin.ListTopicsAsync(), one => one.Name == topic);
    }

    [Theory]
    [InlineData(Definitions, "kcat", false)]
    [InlineData("_actorbroker-queues-delay-5", "kcat", false)]
    [InlineData("_actorbroker-mqtt-retained", "kcat", false)]
    [InlineData(Iceberg, "kcat", false)]
    [InlineData("_confluent-ksql-actorbroker_query_CTAS_T_1-store-changelog", "kcat", false)]
    [InlineData(Configs, MirrorProducer, false)]
    [InlineData(Configs, "connector-producer-east-to-west-0", false)]
    [InlineData(Offsets, MirrorProducer, false)]
    [InlineData(Offsets, "connector-producer-inventory-0", true)]
    [InlineData(Offsets, "kcat", true)]
    [InlineData(Configs, "connect-cluster-configs", true)]
    [InlineData("_schemas", MirrorProducer, true)]
    public async Task A_services_state_accepts_only_those_who_manage_it(string topic, string clientId, bool isAccepted)
    {
        await EnsureAsync(topic);

        var result = await DeleteKeyAsync(topic, clientId);

        Assert.Equal(isAccepted ? ErrorCode.None : ErrorCode.InvalidTopicException, result.ErrorCode);
        Assert.Equal(isAccepted, result.ErrorMessage?.Contains(topic, StringComparison.Ordinal) != true);
    }

    [Fact]
    public async Task An_operator_can_lift_the_protection_to_write()
    {
        const string Delays = "_actorbroker-queues-delay-7";
        await EnsureAsync(Delays);
        Assert.Contains("actorbroker.owner.protection=false", (await DeleteKeyAsync(Delays, "kcat")).ErrorMessage);

        await ConfigureAsync(ConfigResource.Topic(Delays), "actorbroker.owner.protection", "false");

        await Eventually.Holds(async () => (await DeleteKeyAsync(Delays, "kcat")).ErrorCode == ErrorCode.None);
    }

    [Fact]
    public async Task A_message_cannot_be_routed_into_the_definitions()
    {
        await User.DeclareAsync(Queue);

        await Assert.ThrowsAnyAsync<RabbitMQClientException>(() => User.SendAsync($"amq.kafka.{Definitions}", "forged", "{}"));

        Assert.DoesNotContain(await Kafka.RecordsAsync(Definitions), static record => record.KeyText == "forged");
    }

    [Theory]
    [InlineData("flush.mode", "group-commit", true)]
    [InlineData("confluent.value.schema.validation", "true", true)]
    [InlineData("schema.validation.level", "payload", true)]
    [InlineData("message.format.version", "3.0-IV1", true)]
    [InlineData("segment.bytes", "65536", true)]
    [InlineData("segment.bytes", "1048576", false)]
    [InlineData("retention.ms", "1000", false)]
    public async Task A_setting_that_Kafka_rejects_is_read_only_except_to_our_own_tools(string name, string value, bool isReadOnly)
    {
        var topic = await Kafka.NewTopicAsync();
        await ConfigureAsync(ConfigResource.Topic(topic), name, value);
        using var wire = Connect();
        var request = new DescribeConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = topic }] };
        DescribeConfigsResponse.DescribeConfigsResourceResult Describe() =>
            wire.Call<DescribeConfigsResponse>(request, 4).Results[0].Configs.Single(one => one.Name == name);

        await Eventually.Holds(() => Describe() is { ConfigSource: 1 } entry && entry.Value == value);

        Assert.Equal(isReadOnly, Describe().ReadOnly);
        var own = await Kafka.Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)]);
        Assert.False(own[0].Entries.Single(one => one.Name == name).IsReadOnly);
    }

    [Theory]
    [InlineData("_actorbroker-queues-feed-abc", MirrorAdmin, ErrorCode.InvalidGroupId)]
    [InlineData("_actorbroker-queues-hub-billing", MirrorAdmin, ErrorCode.InvalidGroupId)]
    [InlineData("_confluent-ksql-actorbroker_query_CSAS_S_1", MirrorAdmin, ErrorCode.InvalidGroupId)]
    [InlineData("_confluent-ksql-actorbroker_query_CSAS_S_1", "adminclient-1", ErrorCode.None)]
    [InlineData("billing", MirrorAdmin, ErrorCode.None)]
    public async Task MirrorMaker_moves_only_the_groups_of_users(string group, string clientId, ErrorCode expected)
    {
        var topic = await Kafka.NewTopicAsync();
        await Kafka.Admin.ListGroupOffsetsAsync(group);
        using var wire = Connect(clientId);
        var commit = new OffsetCommitRequest { GroupId = group, Topics = [new() { Name = topic, Partitions = [new()] }] };

        Assert.Equal(expected, wire.Call<OffsetCommitResponse>(commit, 8).Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_group_with_a_hubs_topic_id_has_no_lag_and_can_still_be_backed_up()
    {
        const string Origin = "_actorbroker-queues-hub-audit/telemetry";
        await User.DeclareAsync(Queue);
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Definitions, 0)] = new(0, Metadata: "id") };
        (await Kafka.Admin.AlterGroupOffsetsAsync(Origin, offsets))[0].ThrowIfFailed();
        using var wire = Connect();

        var fetched = wire.Call<OffsetFetchResponse>(new OffsetFetchRequest { GroupId = Origin, Topics = null }, 7);
        var details = await CallAsync(HttpMethod.Get, $"api/v1/groups/{Uri.EscapeDataString(Origin)}");

        Assert.Empty(fetched.Topics);
        Assert.Null(details["lag"]);
        Assert.Equal("id", Assert.Single(await Kafka.Admin.ListGroupOffsetsAsync(Origin)).Metadata);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_history_has_no_lag_for_the_group_with_a_hubs_topic_id()
    {
        const string Origin = "_actorbroker-queues-hub-audit/telemetry";
        var directory = Scratch.Create("hub-lag");
        await using var kafka = await TestKafka.StartAsync(options =>
        {
            (options.Amqp, options.Http) = (true, true);
            options.DataDirectory = directory.FullName;
        });
        await using var user = await QueueUser.ConnectAsync(kafka);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = kafka.Nodes[0].HttpAddress };
        await user.DeclareAsync("jobs");

        foreach (var group in (string[])[Origin, "watcher"])
        {
            var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Definitions, 0)] = new(0) };
            (await kafka.Admin.AlterGroupOffsetsAsync(group, offsets))[0].ThrowIfFailed();
        }

        await Eventually.Holds(() => HasLagAsync("watcher"));
        Assert.False(await HasLagAsync(Origin));

        async Task<bool> HasLagAsync(string group) =>
            JsonNode.Parse(await http.GetStringAsync($"api/v1/history?subject=group/{Uri.EscapeDataString(group)}"))![0]!["metrics"]!["lag"]
                ?.AsArray().Any(static value => (double?)value > 0) == true;
    }

    private WireConnection Connect(string clientId = "kcat") => new(IPEndPoint.Parse(Kafka.BootstrapServers)) { ClientId = clientId };

    private async Task EnsureAsync(string topic)
    {
        await User.DeclareAsync("present");
        var settings = new Dictionary<string, string?> { ["cleanup.policy"] = topic.Contains("delay") ? "delete" : "compact" };
        await Kafka.Admin.CreateTopicsAsync([new NewTopic(topic, 1) { Configs = settings }]);
        await Eventually.Holds(() => Kafka.Nodes[0].Image!.FindTopic(topic) is not null);
    }

    /// <summary>Sends a tombstone, as people do to reset a connector's offset.</summary>
    private async Task<ProduceResponse.PartitionProduceResponse> DeleteKeyAsync(string topic, string clientId)
    {
        using var builder = new Records.RecordBatchBuilder();
        builder.Reset(new());
        builder.Append(Kafka.Now.ToUnixTimeMilliseconds(), "unused"u8.ToArray(), default);
        var request = BrokerCalls.Produce(topic, 0, builder.BuildArray(), acks: -1);
        using var wire = Connect(clientId);
        ProduceResponse.PartitionProduceResponse result = null!;
        await Eventually.Holds(() =>
        {
            result = wire.Call<ProduceResponse>(request, 9).Responses[0].PartitionResponses[0];
            return !result.ErrorCode.IsRetriable();
        });
        return result;
    }
}
