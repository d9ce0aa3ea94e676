using System.Text;
using System.Text.Json;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Tests;

public sealed class BusRecordTests
{
    private static readonly Guid Secret = new(7, 0, 0, new byte[8]);

    private static readonly QueueMessage Deferred = BusRecords.Sign(
        new("", "k", new() { GroupId = "s" }, "body"u8.ToArray())
        {
            Note = new(BusState.Deferred, Subqueue.DeadLetters) { Sequence = 5, EnqueuedMs = 9, DeliveryCount = 2 },
        },
        Secret);

    [Fact]
    public void The_types_and_properties_of_AMQP_1_0_survive_the_log()
    {
        object[] values =
        [
            ulong.MaxValue, Guid.NewGuid(), 'ä', 1.50m, new DateTime(2026, 1, 2, 3, 4, 5, 6, DateTimeKind.Utc),
            new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.FromHours(2)).AddTicks(1), TimeSpan.FromTicks(-1), new Uri("urn:a"),
        ];
        var properties = new MessageProperties
        {
            Subject = new('x', 300), To = "t", GroupId = "g", ReplyToGroupId = "r", ScheduledMs = 5, DeadLetterSource = "d",
        };
        var headers = FieldTable.Of([.. values.Select((value, index) => ($"{index}", TypedText.Wrap(value)))]);

        var read = RoundTrip(
            new("", "", properties with { Headers = headers, Sections = [0, 255] }, default) { Origin = Secret, Hops = 3 });

        Assert.Equal(properties, read.Properties with { Headers = null, Sections = null });
        Assert.Equal(values, read.Properties.Headers!.Fields.Select(field => ((TypedText)field.Value!).Unwrap()));
        Assert.Equal([0, 255], read.Properties.Sections!);
        Assert.Equal((Secret, (byte)3), (read.Origin, read.Hops));
    }

    [Fact]
    public void A_stored_note_keeps_its_format_and_shows_Kafka_no_value()
    {
        Assert.Equal(
            [
                "amqp.group-id=s",
                """amqp.note={"state":"Deferred","part":"DeadLetters","sequence":5,"enqueuedMs":9,"deliveryCount":2,"""
                    + "\"signature\":\"IOh81QjT8vmuh8vyg1h0FQ==\"}",
                "amqp.body=body",
            ],
            MessageEncoder.HeadersOf(Deferred).Select(header => $"{header.Key}={Encoding.UTF8.GetString(header.Value!.Value.Span)}"));
        MessageDecoder.ForEach(MessageEncoder.ToBatch([Deferred], 0), static (in record) => Assert.False(record.Value.HasValue));

        var read = BusRecords.Verify(RoundTrip(Deferred), Secret);

        Assert.Equal(Deferred.Note! with { Signature = null }, read.Note! with { Signature = null });
        Assert.Equal("body"u8, read.Body.Span);
    }

    [Fact]
    public void A_note_that_the_entity_has_not_written_is_an_ordinary_message()
    {
        QueueMessage[] forged =
        [
            Deferred with { Note = Deferred.Note! with { Signature = null } },
                Deferred with { Note = Deferred.Note with { Target = "other" } },
            Deferred with { Body = "more"u8.ToArray() }, Deferred with { Properties = new() { GroupId = "t" } }, BusRecords.Sign(
                Deferred, default),
        ];

        Assert.All(forged, message => Assert.Null(BusRecords.Verify(RoundTrip(message), Secret).Note));
    }

    [Fact]
    public void A_stored_entity_keeps_its_format()
    {
        var stored = """
            {"kind":"queue","name":{"virtualHost":"/","name":"t/subscriptions/s"},"id":"00000001-0000-0000-0000-000000000000",
            "isDurable":true,"isAutoDelete":false,"arguments":[{},{}],"topic":"queue.s","bus":{"kind":"Subscription",
            "path":"T/Subscriptions/S","revision":"00000002-0000-0000-0000-000000000000",
            "secret":"00000003-0000-0000-0000-000000000000","createdMs":1,"updatedMs":2,"status":"SendDisabled","lockDurationMs":5000,
            "maxDeliveryCount":3,"ttlMs":7,"deadLettersOnExpiry":true,"deadLettersOnFilterError":false,"requiresSession":false,
            "detectsDuplicates":false,"duplicateWindowMs":20000,"idleTimeoutMs":9000,"maxSizeMegabytes":1,"maxMessageKilobytes":2,
            "forwardTo":"a","forwardDeadLettersTo":"b","annotations":[{"UserMetadata":"m"},{"UserMetadata":"string"}],
            "rules":[{"name":"r","sql":{"text":"a=@p","parameters":[{"@p":"00:01:00"},{"@p":"timespan"}],"isConstant":false},
            "action":{"text":"SET b=1","parameters":[{},{}],"isConstant":false},"createdMs":1},{"name":"c",
            "correlation":{"properties":[{"n":1},{"n":"int32"}],"correlationId":"1","messageId":"2","to":"3","replyTo":"4",
            "subject":"5","sessionId":"6","replyToSessionId":"7","contentType":"8"},"createdMs":2}]}}
            """.ReplaceLineEndings("");
        var editor = TopologyState.Edit(new());

        editor.Apply(new("queue/%2F/t%2Fsubscriptions%2Fs"u8.ToArray(), Encoding.UTF8.GetBytes(stored), 0));

        var entity = Assert.Single(editor.Build(1, 0).SubscriptionsOf(BusEntity.NameOf("T")));
        Assert.Equal(stored, JsonSerializer.Serialize(entity, DefinitionJson.Default.Definition));
    }

    [Fact]
    public void A_stored_checkpoint_keeps_its_format()
    {
        const string Stored = "01" + "0000000000000001" + "000000000000000000"
            + "AC020905" + "020703" + "14" + "01" + "00000007000000000000000000000000" + "04";
        var checkpoint = new QueueCheckpoint
        {
            Sequence = 1,
            Entity = new(300, 9, 5, [7, 3]) { CommonCursor = 20, Cursors = [new(Secret, 4)] },
        };

        var read = QueueCheckpoint.Decode(Convert.FromHexString(Stored));

        Assert.Equal((Stored, Stored), (Convert.ToHexString(checkpoint.Encode()), Convert.ToHexString(read.Encode())));
        Assert.True(read.Below(10).Entity is { NotesStart: 0, Totals: [], CommonCursor: 10, Cursors: [{ Value: 4 }] });
    }

    private static QueueMessage RoundTrip(QueueMessage message) =>
        Assert.Single(MessageDecoder.Decode(MessageEncoder.ToBatch([message], 0), 0, "")).Message;
}
