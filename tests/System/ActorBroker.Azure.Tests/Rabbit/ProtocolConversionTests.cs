using System.Text;
using ActorBroker.Azure.Tests.ServiceBus;
using ActorBroker.Azure.Wire;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Azure.Messaging.ServiceBus;
using RabbitMQ.Client;
using static ActorBroker.Azure.Tests.Rabbit.TwoClients;

namespace ActorBroker.Azure.Tests.Rabbit;

[Collection(nameof(AzureClusters))]
public sealed class ProtocolConversionTests(AzureClusters clusters)
{
    private static readonly DateTime Noon = new(2026, 1, 2, 12, 0, 0, 500, DateTimeKind.Utc);

    [Fact]
    public async Task A_message_of_AMQP_0_9_1_arrives_in_RabbitMQs_form()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var (queue, id) = (await clients.DeclareAsync(), Guid.NewGuid());
        await clients.Rabbit.QueueBindAsync(queue, "amq.topic", $"{queue}.#");
        var table = new Dictionary<string, object?> { ["id"] = 7 };

        await clients.PublishAsync($"{queue}.created", exchange: "amq.topic", properties: new()
        {
            MessageId = $"urn:uuid:{id}",
            ReplyTo = "a/b",
            AppId = "shop",
            Type = "order",
            UserId = "guest",
            Headers = new Dictionary<string, object?>
            {
                ["plain"] = 1,
                ["table"] = table,
                ["x-table"] = table,
                ["x-tenant"] = "north",
                ["x-exchange"] = "forged",
                ["CC"] = new[] { "other" },
            },
        });
        var got = await NextAsync(await clients.ReceiveFromAsync($"/queues/{queue}"));

        Assert.Equal<object>(
            [id, "/queues/a%2Fb", "shop"], [got.Properties.GetMessageId(), got.Properties.ReplyTo, got.Properties.GroupId]);
        Assert.Equal(["plain=1", "x-exchange=forged", "x-tenant=north"], Describe(got.ApplicationProperties.Map));
        Assert.Equal(
            [
                "x-basic-app-id=shop", "x-basic-type=order", "x-cc=[other]", "x-exchange=amq.topic", "x-omitted-headers=1",
                $"x-opt-partition-key={queue}.created", $"x-routing-key={queue}.created", "x-table=[id:7]", "x-tenant=north",
            ],
            Describe(got.MessageAnnotations.Map));
    }

    [Fact]
    public async Task A_message_of_AMQP_1_0_is_converted_for_other_protocols_and_unchanged_for_its_own()
    {
        await using var clients = await OpenAsync(clusters.Single);
        string[] queues = [await clients.DeclareAsync(), await clients.DeclareAsync(), await clients.DeclareAsync()];
        var sent = new Message(new List { 1, "two" })
        {
            Properties = new() { ReplyTo = "/queues/a%2Fb", GroupId = "shop", UserId = [.. "guest"u8] },
            MessageAnnotations = new()
            {
                [new Symbol("x-cc")] = new List { queues[1], queues[2] },
                [new Symbol("x-both")] = "annotation",
                [new Symbol("x-tenant")] = new Map { ["ids"] = new[] { 1, 2 } },
            },
            ApplicationProperties = new() { ["x-own"] = 1, ["x-both"] = "property", ["count"] = 5UL, ["time"] = Noon, ["BCC"] = "bob" },
        };
        sent.Properties.SetMessageId(new byte[] { 1, 2 });
        sent.Properties.CorrelationId = $"urn:uuid:{Guid.NewGuid()}";
        using var stomp = await StompClient.OpenAsync(clusters.Single.Kafka.StompAddress.Port);
        await stomp.ConnectAsync();
        await stomp.CallAsync($"SUBSCRIBE\nid:1\ndestination:/amq/queue/{queues[2]}");

        await clients.SendAsync($"/queues/{queues[0]}", sent);
        var same = await NextAsync(await clients.ReceiveFromAsync($"/queues/{queues[0]}"));
        var other = (await clients.GetAsync(queues[1])).BasicProperties;
        var frame = await stomp.ReceiveAsync();

        Assert.Equal(Describe(sent.ApplicationProperties.Map), Describe(same.ApplicationProperties.Map));
        Assert.Equal(
            Describe(sent.MessageAnnotations.Map).Concat(["x-exchange=", $"x-routing-key={queues[0]}"]).Order(StringComparer.Ordinal),
            Describe(same.MessageAnnotations.Map));
        Assert.Equal<object>(
            [sent.Body, sent.Properties.ReplyTo, sent.Properties.GetMessageId(), sent.Properties.CorrelationId, sent.Properties.UserId],
            [same.Body, same.Properties.ReplyTo, same.Properties.GetMessageId(), same.Properties.GetCorrelationId(),
                same.Properties.UserId]);
        Assert.Equal(("a/b", "shop", "guest", "amqp-1.0"), (other.ReplyTo, other.AppId, other.UserId, other.Type));
        Assert.Equal<object?>(
            [5L, new AmqpTimestamp(1_767_355_200), "annotation"u8.ToArray(), new byte[] { 1, 2 }, new List<object> { 1, 2 }],
            [other.Headers!["count"], other.Headers["time"], other.Headers["x-both"],
                ((BinaryTableValue)other.Headers["x-message-id"]!).Bytes,
                ((IDictionary<string, object?>)other.Headers["x-tenant"]!)["ids"]]);
        Assert.Equal(("/reply-queue/a/b", "5", "annotation"), (frame["reply-to"], frame["count"], frame["x-both"]));
    }

    [Fact]
    public async Task Deaths_are_an_annotation_that_a_retry_can_send_again()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var dead = await clients.DeclareAsync();
        var queue = await clients.DeclareAsync(("x-message-ttl", 0), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", dead));
        var (retries, receiver) = (await clients.DeclareAsync(), await clients.ReceiveFromAsync($"/queues/{dead}"));

        await clients.PublishAsync(queue);
        var letter = await NextAsync(receiver);
        await clients.SendAsync($"/queues/{retries}", new("x") { MessageAnnotations = letter.MessageAnnotations });

        var death = Assert.Single((Map[])letter.MessageAnnotations[new Symbol("x-opt-deaths")]);
        Assert.Equal<object>(
            [queue, new Symbol("expired"), 1UL, new[] { queue }],
            ((string[])["queue", "reason", "count", "routing-keys"]).Select(name => death[new Symbol(name)]));
        Assert.All(letter.ApplicationProperties.Map.Values, static value => Assert.IsType<string>(value));
        var retried = await clients.GetAsync(retries);
        var history = (IDictionary<string, object?>)Assert.Single((List<object>)retried.BasicProperties.Headers!["x-death"]!);
        Assert.Equal<object?>([1L, "expired"u8.ToArray(), retries], [history["count"], history["reason"], retried.RoutingKey]);
    }

    [Theory]
    [InlineData("/queues/@")]
    [InlineData("/topic/@")]
    public async Task A_sender_cannot_claim_another_users_id(string address)
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync();
        await clients.Rabbit.QueueBindAsync(queue, "amq.topic", queue);

        var error = await Assert.ThrowsAsync<AmqpException>(
            () => clients.SendAsync(address.Replace("@", queue), Data("x", new() { UserId = [.. "treasurer"u8] })));

        Assert.Equal(Conditions.Unauthorized, error.Error.Condition);
        Assert.Equal(0u, await clients.Rabbit.MessageCountAsync(queue));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_value_makes_Azures_SDK_lose_a_batch(bool isEntity)
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = isEntity ? await clusters.Single.CreateAsync() : await clients.DeclareAsync();
        object?[] headers =
        [
            new Dictionary<string, object?> { ["id"] = 7 }, new[] { 1, 2 }, new AmqpTimestamp(1_767_355_200_000), new AmqpTimestamp(-5),
            1.5m, null, (byte)1, (sbyte)-1, 1u, 1f, new BinaryTableValue([0xFF]), new byte[] { 0xFF },
        ];
        object[] values =
        [
            new Map { ["id"] = 7 }, new List { 1 }, new[] { 1, 2 }, new DescribedValue(new Symbol("my:type"), 1), new Symbol("s"), 'c',
            Guid.NewGuid(), ulong.MaxValue, DateTime.UnixEpoch.AddYears(-100), new global::Amqp.Types.Decimal([0x7F, 0xFF, 0xFF, 0xFF]),
        ];
        foreach (var header in headers)
        {
            var table = ((string[])["plain", "x-extension", "x-opt-sequence-number"]).ToDictionary(static name => name, _ => header);
            await clients.PublishAsync(queue, properties: new() { Headers = table, Timestamp = new(1_767_355_200_000) });
        }

        foreach (var value in values)
        {
            var message = Data("x");
            message.ApplicationProperties = new() { ["plain"] = value };
            message.MessageAnnotations = new() { [new Symbol("x-extension")] = value };
            message.DeliveryAnnotations = new() { [new Symbol("x-extension")] = value };
            message.Footer = new() { [new Symbol("x-extension")] = value };
            await clients.SendAsync(queue, message);
        }

        await using var sdk = clusters.Single.CreateClient();
        var peeked = isEntity ? (await sdk.PeekAsync(queue)).Length : headers.Length + values.Length;
        var options = new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete };
        var received = await sdk.CreateReceiver(queue, options).NextAsync(headers.Length + values.Length);

        Assert.Equal(received.Count, peeked);
        Assert.Equal(3L, received[0].GetRawAmqpMessage().MessageAnnotations["x-omitted-headers"]);
        Assert.Equal(1_767_355_200_000, received[2].ApplicationProperties["x-extension"]);
    }

    [Fact]
    public async Task Azures_SDK_gets_an_ordinary_queues_message_in_Azures_form()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync();
        await using var sdk = clusters.Single.CreateClient();

        await clients.PublishAsync(queue, properties: new() { ReplyTo = "answers", AppId = "shop" });
        await sdk.SendAsync(
            queue, new ServiceBusMessage("1") { PartitionKey = "key", ReplyTo = "answers" }, new("2") { PartitionKey = "key" });
        var received = await sdk.CreateReceiver(queue).NextAsync(3);

        Assert.Equal(("answers", null), (received[0].ReplyTo, received[0].SessionId));
        Assert.Equal(("answers", "key"), (received[1].ReplyTo, received[1].PartitionKey));
    }

    [Fact]
    public async Task A_body_that_AMQP_0_9_1_has_passed_on_is_decoded_again()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync();
        await clients.SendAsync($"/queues/{queue}", new(42));
        var encoded = await clients.GetAsync(queue);

        await clients.PublishAsync(queue, encoded.Body, new(encoded.BasicProperties));
        await clients.PublishAsync(queue, "not encoded", new() { Type = "amqp-1.0" });

        var receiver = await clients.ReceiveFromAsync($"/queues/{queue}");
        Assert.Equal<object>(
            [42, Encoding.UTF8.GetBytes("not encoded")], [(await NextAsync(receiver)).Body, (await NextAsync(receiver)).Body]);
    }

    private static IEnumerable<string> Describe(Map map) =>
        map.Select(static one => $"{one.Key}={Describe(one.Value)}").Order(StringComparer.Ordinal);

    private static string Describe(object? value) => value switch
    {
        Map map => $"[{string.Join(',', map.Select(static one => $"{one.Key}:{Describe(one.Value)}"))}]",
        System.Collections.IList items => $"[{string.Join(',', items.Cast<object>().Select(Describe))}]",
        _ => $"{value}",
    };
}
