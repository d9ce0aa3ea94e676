using System.Text;
using ActorBroker.Queues.Messages;
using ActorBroker.Records;

namespace ActorBroker.Queues.Tests;

public sealed class MessageRecordTests
{
    private static readonly (string Name, object? Value)[] Scalars =
    [
        ("void", null), ("text", "Grüße 😀"), ("raw", RawText.Decode([0x61, 0xFF, 0xC3])), ("bytes", "abc"u8.ToArray()), ("flag", true),
        ("int8", (sbyte)-1), ("uint8", (byte)200), ("int16", (short)-300), ("uint16", (ushort)60_000), ("int32", -70_000),
        ("uint32", 4_000_000_000u), ("int64", long.MinValue), ("float", 1.5f), ("whole", 2.0), ("large", 1e300), ("nan", double.NaN),
        ("infinite", float.NegativeInfinity), ("decimal", new FieldDecimal(2, -12345)), ("time", new FieldTimestamp(1_700_000_000)),
        ("amqp.priority", "mine"), ("", ""),
    ];

    [Fact]
    public void Every_property_and_header_type_survives_the_log()
    {
        var headers = FieldTable.Of(
            [.. Scalars, ("table", FieldTable.Of(Scalars)), ("array", Array.ConvertAll(Scalars, one => one.Value))]);
        var properties = new MessageProperties
        {
            ContentType = "text/plain", ContentEncoding = "", Headers = headers, DeliveryMode = 2, Priority = 7,
            CorrelationId = RawText.Decode([0x80, 0x00]), ReplyTo = "r", Expiration = "500", MessageId = "m", Timestamp = 9, Type = "t",
            UserId = "u", AppId = "a", ClusterId = "c",
        };
        var message = new QueueMessage("x", "k", properties, "body"u8.ToArray())
        {
            HiddenKeys = ["h1", "h2"], ViaTopics = ["t"], IsResent = true, Schedule = new("/", "x", 5, 3),
        };

        var (facts, read) = Assert.Single(MessageDecoder.Decode(MessageEncoder.ToBatch([message], 1000), 0, "q"));

        Assert.Equal(new(0, 4, 7, 1000, 500), facts);
        Assert.Equal(properties with { Headers = null }, read.Properties with { Headers = null });
        Assert.Equal(Describe(headers), Describe(read.Properties.Headers));
        Assert.Equal(("x", "k", true, message.Schedule), (read.Exchange, read.RoutingKey, read.IsResent, read.Schedule));
        Assert.Equal(["h1", "h2", "t"], [.. read.HiddenKeys, .. read.ViaTopics]);
    }

    [Fact]
    public void Hidden_keys_count_towards_the_memory_limits()
    {
        var message = new QueueMessage("", "k", MessageProperties.None, default) { HiddenKeys = [.. Enumerable.Repeat("hidden", 10_000)] };

        var read = Assert.Single(MessageDecoder.Decode(MessageEncoder.ToBatch([message], 0), 0, "q")).Message;

        Assert.Equal(message.HiddenKeys, read.HiddenKeys);
        Assert.InRange(read.Footprint, 120_000, 1_000_000);
    }

    [Fact]
    public void Stored_headers_keep_their_format()
    {
        var table = FieldTable.Of(("who", "me"), ("count", 3), ("list", new object?[] { 1L, "a" }));
        var message = new QueueMessage("x", "k", new() { Headers = table, DeliveryMode = 2 }, default) { Schedule = new("/", "x", 5, 3) };

        Assert.Equal(
            [
                "who=me", "count=3", """list=[1,"a"]""", """amqp.header-types={"count":"int32","list":["int64","string"]}""",
                "amqp.exchange=x", "amqp.delivery-mode=2", """amqp.schedule=["/","x",5,3]""",
            ],
            MessageEncoder.HeadersOf(message).Select(header => $"{header.Key}={Encoding.UTF8.GetString(header.Value!.Value.Span)}"));
    }

    [Fact]
    public void An_empty_table_differs_from_none_also_within_a_batch()
    {
        QueueMessage[] messages =
            [With(null), With(FieldTable.Empty), With(FieldTable.Empty), With(FieldTable.Of(("a", null))), With(null)];

        var read = MessageDecoder.Decode(MessageEncoder.ToBatch(messages, 0), 0, "q");

        Assert.Equal([null, 0, 0, 1, null], read.Select(one => one.Message.Properties.Headers?.Count));
        static QueueMessage With(FieldTable? headers) => new("", "", new() { Headers = headers }, default);
    }

    [Theory]
    [InlineData("amqp.priority", "high")]
    [InlineData("amqp.expiration", "-1")]
    [InlineData("amqp.header-types", "[")]
    [InlineData("amqp.schedule", "[1]")]
    [InlineData("amqp.unknown", "x")]
    public void A_header_that_does_not_fit_its_property_reaches_the_consumer(string name, string value)
    {
        var message = MessageDecoder.ToMessage(null, default, [new RecordHeader(name, Encoding.UTF8.GetBytes(value))], "q");

        Assert.Equal(("q", value), (message.RoutingKey, message.Properties.Headers![name]));
    }

    [Theory]
    [InlineData("\"int8\"", "300")]
    [InlineData("\"int32\"", "abc")]
    [InlineData("{\"a\":\"bytes\"}", "{\"a\":\"!\"}")]
    [InlineData("[]", "[\"\\ud800\"]")]
    public void A_value_that_does_not_fit_its_type_stays_text(string type, string value)
    {
        RecordHeader[] headers =
            [new("n", Encoding.UTF8.GetBytes(value)), new("amqp.header-types", Encoding.UTF8.GetBytes($"{{\"n\":{type}}}"))];

        Assert.Equal(value, MessageDecoder.ToMessage(null, default, headers, "q").Properties.Headers!["n"]);
    }

    private static string Describe(object? value) => value switch
    {
        FieldTable table => string.Join(";", table.Fields.Select(field => $"{field.Key}={Describe(field.Value)}")),
        object?[] items => $"[{string.Join(",", items.Select(Describe))}]",
        byte[] bytes => Convert.ToHexString(bytes),
        _ => $"{value?.GetType().Name}:{value}",
    };
}
