using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Messages;
using Amqp;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Tests.Links;

public sealed class MessageConversionTests
{
    private const string Queue = "orders";

    [Fact]
    public void What_has_no_shared_field_survives_a_record()
    {
        var sent = new Message(new List { 1, "two" })
        {
            Properties = new() { UserId = [0xFF], CreationTime = DateTime.UnixEpoch.AddMilliseconds(1500), ReplyTo = new string('r', 256) },
            MessageAnnotations = new() { [new Symbol("x-opt-partition-key")] = Queue, [new Symbol("x-opt-sequence-number")] = 9L },
            ApplicationProperties = new() { ["symbol"] = new Symbol("s"), ["array"] = new[] { 1, 2 }, ["nan"] = double.NaN },
        };
        var id = Guid.NewGuid();
        sent.Properties.SetMessageId(id);
        sent.Properties.SetCorrelationId(new byte[] { 1, 2 });

        var stored = Store(RawLinkClient.Encode(sent));
        var got = Deliver(stored);

        Assert.Equal((id.ToString(), null, 1), (stored.Properties.MessageId, stored.Properties.UserId, stored.Properties.Timestamp));
        Assert.Equal<object>(
            [id, new byte[] { 1, 2 }, sent.Properties.UserId, sent.Properties.CreationTime, sent.Properties.ReplyTo, sent.Body],
            [got.Properties.GetMessageId(), got.Properties.GetCorrelationId(), got.Properties.UserId, got.Properties.CreationTime,
                got.Properties.ReplyTo, got.Body]);
        Assert.Equal(sent.ApplicationProperties.Map.Values, got.ApplicationProperties.Map.Values);
        Assert.Equal(Queue, Assert.Single(got.MessageAnnotations.Map).Value);
    }

    [Fact]
    public void A_string_value_is_the_plain_body_and_stays_a_string()
    {
        var stored = Store(RawLinkClient.Encode(new("text")));

        Assert.Equal("text"u8, stored.Body.Span);
        Assert.Equal("text", Deliver(stored).Body);
    }

    [Fact]
    public void The_sections_may_have_any_order_but_not_repeat()
    {
        byte[] data = [0, 0x53, 0x75, 0xA0, 1, 7], annotations = [0, 0x53, 0x71, 0xC1, 1, 0];

        Assert.Equal([7], Store([.. data, .. annotations]).Body.ToArray());
        Assert.Throws<ConditionException>(() => Store([.. data, .. annotations, .. data]));
        Assert.Throws<ConditionException>(() => Store([.. annotations, .. annotations]));
    }

    [Fact]
    public void Whatever_a_producer_has_stored_is_delivered_as_a_valid_message()
    {
        var headers = FieldTable.Of(
            ("twice", 1), ("twice", 2), ("raw", RawText.Decode([0xFF])), ("encoded", new TypedText(TypedText.Encoded, "AAAA")),
            ("table", FieldTable.Of(("list", new object?[] { 1, null }))), ("time", new FieldTimestamp(1)));

        var got = Deliver(
            new("", Queue, new() { Headers = headers, Sections = [0, 0x53, 0x76, 0x45], Type = "t" }, "not encoded"u8.ToArray()));

        Assert.Equal("not encoded"u8.ToArray(), got.Body);
        Assert.Equal<object>(
            [1, new byte[] { 0xFF }, "AAAA", DateTime.UnixEpoch.AddSeconds(1)],
            got.ApplicationProperties.Map.Values);
        Assert.Equal(["x-basic-type=t", "x-omitted-headers=1"], got.MessageAnnotations.Map.Select(static one => $"{one.Key}={one.Value}"));
    }

    private static QueueMessage Store(byte[] payload) =>
        MessageDecoder.Decode(MessageEncoder.ToBatch([SectionDecoder.Decode(payload, Queue)], 0), 0, Queue)[0].Message;

    private static Message Deliver(QueueMessage message) =>
        SectionEncoder.Encode(message, new() { DefaultKey = Queue }).ToArray() is var bytes
        ? Message.Decode(new(bytes, 0, bytes.Length, bytes.Length))
        : null!;
}
