using System.Text;
using ActorBroker.Client;
using ActorBroker.SchemaRegistry.Tests.Validation;
using ActorBroker.Testing;

namespace ActorBroker.SchemaRegistry.Tests.Codec;

/// <summary>Paths that address fields look inside Connect's envelope. Paths that show whole records keep it.</summary>
public sealed class ConnectEnvelopeTests(CodecNode node) : CodecTest(node)
{
    private const string Schema = """{"type":"struct","fields":[{"field":"city","type":"string"},{"field":"card","type":"string"}]}""";
    private const string Payload = """{"city":"Lima","card":"4111"}""";
    private const string Envelope = $$"""{"schema":{{Schema}},"payload":{{Payload}}}""";

    [Theory]
    [InlineData(Envelope, "value.city", 1)]
    [InlineData(Envelope, "value.payload.city", 1)]
    [InlineData($$"""{"payload":{{Payload}},"schema":null}""", "value.city", 1)]
    [InlineData($$"""{"schema":"v1","payload":{{Payload}}}""", "value.city", 0)]
    [InlineData($$"""{"schema":null,"payload":{{Payload}},"id":1}""", "value.city", 0)]
    public async Task A_filter_finds_the_fields_of_the_payload(string stored, string path, int matches)
    {
        await CreateTopicAsync();
        await ProduceAsync(Encoding.UTF8.GetBytes(stored));

        Assert.Equal(matches, (await ShownAsync(filter: $"{path} == \"Lima\"")).Length);
    }

    [Fact]
    public async Task A_mask_hides_a_field_of_the_payload()
    {
        // Masks disable the other services on the console's port, so the shared node cannot have one.
        await using var kafka = await TestKafka.StartAsync(static options =>
            options.Topic("cards").Config("console.masking", """["cards:value.card"]""").Http = true);
        await using var producer = new KafkaProducer(new() { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("cards", null, Envelope));

        var shown = await new NodeCalls(kafka.Nodes[0]).SendAsync(HttpMethod.Get, "api/v1/topics/cards/messages/0/0/value");

        Assert.Equal(Envelope.Replace("4111", "***"), shown);
    }

    [Fact]
    public async Task REST_and_consume_show_the_whole_envelope()
    {
        await CreateTopicAsync();
        await ProduceAsync(Encoding.UTF8.GetBytes(Envelope));

        Assert.Equal([Envelope], await FetchAsync("json"));
        Assert.Equal([Envelope], await RunAsync(
            ["consume", "--topic", Topic, "--partition", "0", "--offset", "0", "--max-messages", "1", "--value-format", "auto"]));
    }
}
