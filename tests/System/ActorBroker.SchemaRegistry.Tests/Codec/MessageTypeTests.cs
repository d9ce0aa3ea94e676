using static ActorBroker.Schemas.ConfluentFraming;

namespace ActorBroker.SchemaRegistry.Tests.Codec;

/// <summary>Every path that takes JSON can write any message of a Protobuf file.</summary>
public sealed class MessageTypeTests(CodecNode node) : CodecTest(node)
{
    private const string Text = """syntax = "proto3"; package shop; message Order { message Line { int32 n = 1; } } message Refund {}""";

    [Theory]
    [InlineData("shop.Order.Line")]
    [InlineData("Line")]
    public async Task All_paths_write_the_chosen_message_and_a_fetch_names_it(string name)
    {
        var (id, data) = (await CreateAsync(Text, "PROTOBUF"), new { n = 7 });

        await ProduceV2Async("protobuf", new { value_message_type = name, value_schema_id = id, records = new[] { new { value = data } } });
        await ProduceV2Async("protobuf", new { value_schema = Text, value_message_type = name, records = new[] { new { value = data } } });
        await ProduceV3Async(new { message_type = name, data });
        await ProduceV3Async(new { schema_id = id, subject = $"{Topic}-value", message_type = name, data });
        await ProduceInConsoleAsync(new { value = """{"n":7}""", valueSubject = $"{Topic}-value", valueMessageType = name });
        await RunAsync(["produce", "--topic", Topic, "--value-format", "protobuf", "--value-message", name], """{"n":7}""");

        Assert.Equal(Enumerable.Repeat(Convert.ToHexString(Frame(id, [8, 7], [0, 0])), 6), await StoredAsync());
        var page = await Calls.GetAsync($"rest/topics/{Topic}/partitions/0/records?format=protobuf&timeout=30000");
        Assert.Equal("shop.Order.Line", $"{page.GetProperty("records")[0].GetProperty("value_message_type")}");
    }

    [Fact]
    public async Task A_record_name_strategy_uses_the_full_name_of_the_chosen_message()
    {
        await CreateTopicAsync();

        var report = await ProduceV3Async(
            new { type = "PROTOBUF", schema = Text, subject_name_strategy = "TOPIC_RECORD_NAME", message_type = "Refund", data = new { } });

        Assert.Contains($"\"subject\":\"{Topic}-shop.Refund\"", report);
    }

    [Fact]
    public async Task An_unusable_message_type_is_rejected_and_registers_nothing()
    {
        await CreateTopicAsync();
        var records = new[] { new { value = new { } } };

        Assert.Contains("shop.Order", await ProduceV2Async("protobuf", new { value_schema = Text, value_message_type = "X", records }));
        Assert.Contains("only a Protobuf", await ProduceV3Async(new { type = "AVRO", schema = "\"int\"", message_type = "X", data = 1 }));
        Assert.Contains("needs value_schema", await ProduceV2Async("protobuf", new { value_message_type = "Order", records }));
        Assert.Contains("has no schemas", await ProduceV3Async(new { type = "JSON", message_type = "X", data = 1 }));
        Assert.DoesNotContain(Topic, await Calls.SendAsync(HttpMethod.Get, "registry/subjects"));
    }
}
