using System.Net;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Testing;
using static ActorBroker.SchemaRegistry.Tests.Validation.NodeCalls;
using static ActorBroker.Schemas.ConfluentFraming;

namespace ActorBroker.SchemaRegistry.Tests.Validation;

[Collection(nameof(RegistryClusters))]
public sealed class BrokerValidationTests(RegistryClusters clusters)
{
    private const string Values = "confluent.value.schema.validation";
    private const string Payload = "schema.validation.level=payload";

    private readonly NodeCalls node = new(clusters.Single.Nodes[0]);
    private string topic = "";

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task A_batch_is_rejected_with_the_index_of_each_unregistered_record(CompressionCodec codec)
    {
        await CreateAsync();
        var own = await node.RegisterAsync($"{topic}-value", SchemaOf("AVRO"));
        var foreign = await node.RegisterAsync($"{topic}-key", SchemaOf("AVRO", "Foreign"));
        Row[] valid = [new(Frame(own.Id, [2])), new(null, Key: [1]), new([2], GuidHeader(own.Guid)), new(Frame(own.Id, "not Avro"u8))];

        var rejected = await ProduceAsync(clusters.Single, codec,
        [
            .. valid, new(Frame(foreign.Id, [2])), new(Frame(int.MaxValue, [2])), new([]), new([0, 0]), new("plain text"u8.ToArray()),
            new(Frame(own.Id, [2]), GuidHeader(foreign.Guid)), new(Frame(own.Id, [2]), Header: [1, 2]), valid[0],
        ]);
        var accepted = await ProduceAsync(clusters.Single, codec, valid);

        Assert.Equal(ErrorCode.InvalidRecord, rejected.ErrorCode);
        Assert.Equal([4, 5, 6, 7, 8, 9, 10], rejected.RecordErrors.Select(static error => error.BatchIndex));
        Assert.Contains($"id {foreign.Id} is not registered under subject {topic}-value", rejected.ErrorMessage);
        Assert.Equal((ErrorCode.None, 0), (accepted.ErrorCode, accepted.BaseOffset));
    }

    [Fact]
    public async Task One_different_record_is_found_among_many_with_the_same_id()
    {
        await CreateAsync("confluent.key.schema.validation=true");
        await node.RegisterAsync($"{topic}-key", "\"int\"");
        var (id, _) = await node.RegisterAsync($"{topic}-value", "\"int\"");
        var (known, unknown) = (Frame(id, []), Frame(id | (1 << 30), []));
        Row[] same = [.. Enumerable.Range(0, 100).Select(size => new Row(Frame(id, new byte[size * size]), Key: known))];
        Assert.Empty(await InvalidAsync(same));

        Row[] different =
        [
            new(unknown, Key: known), new(known, Key: unknown), new(known, Header: unknown, Key: known), new(known[..4], Key: known),
            new([2, .. known[1..]], Key: known),
        ];
        foreach (var row in different)
        {
            Assert.Equal([100], await InvalidAsync([.. same, row]));
        }
    }

    [Fact]
    public async Task Keys_are_validated_separately()
    {
        await CreateAsync($"{Values}=false", "confluent.key.schema.validation=true");
        var key = await node.RegisterAsync($"{topic}-key", "\"int\"");

        Assert.Equal([2], await InvalidAsync(new([9], Key: Frame(key.Id, [2])), new([9]), new(null, GuidHeader(key.Guid), Key: [9])));
    }

    [Theory]
    [InlineData("AVRO", "02", "80")]
    [InlineData("PROTOBUF", "0801", "08")]
    [InlineData("JSON", "7B7D", "5B5D")]
    public async Task The_payload_level_decodes_each_record(string type, string validHex, string invalidHex)
    {
        await CreateAsync(Payload);
        var (id, guid) = await node.RegisterAsync($"{topic}-value", SchemaOf(type), type);
        var (valid, invalid) = (Convert.FromHexString(validHex), Convert.FromHexString(invalidHex));
        int[]? first = type == "PROTOBUF" ? [0] : null;

        Assert.Empty(await InvalidAsync(new(Frame(id, valid, first)), new(valid, GuidHeader(guid, first)), new(null)));
        Assert.Equal([1, 2, 3], await InvalidAsync(
            new(Frame(id, valid, first)), new(Frame(id, invalid, first)), new(invalid, GuidHeader(guid, first)), new(Frame(id, [], [7]))));
    }

    [Theory]
    [InlineData("AVRO", "RecordNameStrategy")]
    [InlineData("PROTOBUF", "TopicRecordNameStrategy")]
    [InlineData("JSON", "TopicRecordNameStrategy")]
    public async Task The_record_name_selects_the_subject(string type, string strategy)
    {
        await CreateAsync($"confluent.value.subject.name.strategy=io.confluent.kafka.serializers.subject.{strategy}");
        var subject = strategy == "RecordNameStrategy" ? "shop.Validated" : $"{topic}-shop.Validated";
        var (id, guid) = await node.RegisterAsync(subject, SchemaOf(type, "Validated"), type);
        var misplaced = await node.RegisterAsync($"{topic}-value", SchemaOf(type, "Misplaced"), type);
        Row[] valid = [new(Frame(id, [], [0])), new([], GuidHeader(guid, [0]))];

        Assert.Equal(
            type == "PROTOBUF" ? [2, 3] : [2], await InvalidAsync([.. valid, new(Frame(misplaced.Id, [], [0])), new(Frame(id, [], [1]))]));
        Assert.Empty(await InvalidAsync(valid));
    }

    [Fact]
    public async Task A_schema_in_the_topics_context_is_valid_until_it_is_permanently_deleted()
    {
        await CreateAsync("confluent.schema.validation.context.name=.validated");
        var subject = $":.validated:{topic}-value";
        var row = new Row(Frame((await node.RegisterAsync(subject, "\"int\"")).Id, [2]));

        await node.SendAsync(HttpMethod.Delete, $"registry/subjects/{subject}");
        Assert.Empty(await InvalidAsync(row));

        await node.SendAsync(HttpMethod.Delete, $"registry/subjects/{subject}?permanent=true");
        Assert.Equal([0], await InvalidAsync(row));
    }

    [Fact]
    public async Task Every_leader_accepts_a_schema_that_was_just_registered_on_another_node()
    {
        var kafka = clusters.Secured;
        topic = await kafka.NewTopicAsync(3, new Dictionary<string, string?> { [Values] = "true" });
        await using var producer = new KafkaProducer(
            new() { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("admin") });
        for (var round = 0; round < 6; round++)
        {
            var (id, _) = await new NodeCalls(kafka.Nodes[round % 3], "admin")
                .RegisterAsync($"{topic}-value", $$"""{"type":"record","name":"Fresh","doc":"{{round}}","fields":[]}""");

            var stored = await Task.WhenAll(Enumerable.Range(0, 3)
                .Select(partition => producer.ProduceAsync(new() { Topic = topic, Value = Frame(id, []), Partition = partition })));
            var error = await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(new(topic, null, "no schema")));

            Assert.All(stored, metadata => Assert.Equal(round, metadata.Offset));
            Assert.Equal(ErrorCode.InvalidRecord, error.Error);
        }
    }

    [Fact]
    public async Task Validation_can_be_the_default_for_all_topics_of_a_fresh_node()
    {
        await using var kafka = await TestKafka.StartAsync(static one => one.Config($"topics.defaults.{Values}", "true").Http = true);
        topic = await kafka.NewTopicAsync();
        Row[] rows = [new(Frame(1, [2]))];

        Assert.Equal(ErrorCode.InvalidRecord, (await ProduceAsync(kafka, default, rows)).ErrorCode);
        await new NodeCalls(kafka.Nodes[0]).RegisterAsync($"{topic}-value", "\"int\"");
        Assert.Equal(ErrorCode.None, (await ProduceAsync(kafka, default, rows)).ErrorCode);
    }

    [Fact]
    public async Task A_node_without_a_registry_names_the_setting_and_stores_nothing()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Config("registry.enabled", "false").Http = true);
        topic = await kafka.NewTopicAsync(1, new Dictionary<string, string?> { [Values] = "true" });

        var response = await ProduceAsync(kafka, default, [new(Frame(1, [2]))], expected: ErrorCode.NotEnoughReplicas);

        Assert.Contains("registry.enabled", response.ErrorMessage);
        Assert.Empty(await kafka.RecordsAsync(topic));
    }

    [Fact]
    public async Task A_queue_request_that_needs_a_disabled_registry_uses_no_delivery_attempt()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Config("registry.enabled", "false").Http = true);
        topic = await kafka.NewTopicAsync();
        await ProduceAsync(kafka, default, [new("job"u8.ToArray())]);
        var (calls, path, received) = (new NodeCalls(kafka.Nodes[0]), $"rest/topics/{topic}/queues/jobs/receive?timeout=30000", "");

        Assert.Contains("registry.enabled", await calls.SendAsync(HttpMethod.Post, $"{path}&format=avro", "{}"));

        await Eventually.Holds(async () => (received = await calls.SendAsync(HttpMethod.Post, path, "{}")).Contains("receipt"));
        Assert.Contains("\"delivery_count\":1", received);
    }

    private async Task CreateAsync(params string[] settings) => topic = await clusters.Single.NewTopicAsync(
        1, settings.Append($"{Values}=true").Select(static setting => setting.Split('=')).DistinctBy(static pair => pair[0])
            .ToDictionary(static pair => pair[0], static string? (pair) => pair[1]));

    private async Task<List<int>> InvalidAsync(params Row[] rows)
    {
        var response = await ProduceAsync(clusters.Single, CompressionCodec.None, rows);
        Assert.Equal(response.RecordErrors.Count == 0 ? ErrorCode.None : ErrorCode.InvalidRecord, response.ErrorCode);
        return response.RecordErrors.ConvertAll(static error => error.BatchIndex);
    }

    /// <summary>Retries retriable errors other than the expected one, as a client would.</summary>
    private async Task<ProduceResponse.PartitionProduceResponse> ProduceAsync(
        TestKafka kafka, CompressionCodec codec, Row[] rows, ErrorCode expected = ErrorCode.None)
    {
        using var builder = new RecordBatchBuilder(new() { Codec = codec });
        foreach (var (value, header, key) in rows)
        {
            builder.Append(
                kafka.Now.ToUnixTimeMilliseconds(), Optional(key), Optional(value),
                header is null ? [] : [new("__value_schema_id", new byte[] { 9 }), new("__value_schema_id", header)]);
        }

        var batch = builder.BuildArray();
        ProduceResponse.PartitionProduceResponse response = new();
        await Eventually.Holds(() => Task.Run(Attempt), details: () => $"{response.ErrorCode} {response.ErrorMessage}");
        return response;

        static OptionalBytes Optional(byte[]? bytes) => bytes is null ? default : OptionalBytes.From(new ReadOnlyMemory<byte>(bytes));

        bool Attempt()
        {
            using var connection = new WireConnection(IPEndPoint.Parse(kafka.BootstrapServers), 60_000);
            var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
            request.TopicData = [new() { Name = topic, PartitionData = [new() { Records = new MemoryRecords(batch) }] }];
            response = connection.Call<ProduceResponse>(request, 9).Responses[0].PartitionResponses[0];
            return response.ErrorCode == expected || !response.ErrorCode.IsRetriable();
        }
    }

    private sealed record Row(byte[]? Value, byte[]? Header = null, byte[]? Key = null);
}
