using System.Threading.Channels;
using ActorBroker.Azure.Tests.ServiceBus;
using Azure.Messaging.ServiceBus;
using MQTTnet;
using MQTTnet.Protocol;
using RabbitMQ.Client;

namespace ActorBroker.Azure.Tests.Links;

/// <summary>Requests and replies between MQTT devices and workers that know nothing about MQTT.</summary>
[Trait("Category", "Slow")]
public sealed class DeviceRequestTests : IAsyncLifetime
{
    private const string Json = "application/json";

    private readonly IMqttClient device = new MqttClientFactory().CreateMqttClient();
    private readonly Channel<MqttApplicationMessage> inbox = Channel.CreateUnbounded<MqttApplicationMessage>();
    private AzureCluster cluster = null!;
    private IConnection connection = null!;
    private IChannel rabbit = null!;

    public async Task InitializeAsync()
    {
        cluster = await AzureCluster.StartAsync(1, options => options.Config("mqtt.rules", "down/#=commands").Mqtt = true);
        connection = await cluster.Amqp.ConnectAsync();
        rabbit = await connection.CreateChannelAsync(new(true, true));
        device.ApplicationMessageReceivedAsync += received => inbox.Writer.WriteAsync(received.ApplicationMessage).AsTask();
        await device.ConnectAsync(new MqttClientOptionsBuilder().WithTcpServer("127.0.0.1", cluster.Kafka.MqttAddress.Port).Build());
        await device.SubscribeAsync("down/#", MqttQualityOfServiceLevel.AtLeastOnce);
    }

    public async Task DisposeAsync()
    {
        device.Dispose();
        await connection.DisposeAsync();
        await cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("down/Valve-1", "63616C6C")]
    [InlineData("down//Zürich 5%?/", "FF00C3")]
    public async Task Workers_answer_a_device(string responseTopic, string correlation)
    {
        var (queue, entity) = ((await rabbit.QueueDeclareAsync()).QueueName, await cluster.CreateAsync());
        await using var bus = cluster.CreateClient();
        await rabbit.QueueBindAsync(queue, "amq.kafka.mqtt", "up");
        await rabbit.QueueBindAsync(entity, "amq.kafka.mqtt", "up");

        await device.PublishAsync(new MqttApplicationMessageBuilder().WithTopic("up").WithContentType(Json).WithMessageExpiryInterval(600)
            .WithResponseTopic(responseTopic).WithCorrelationData(Convert.FromHexString(correlation)).Build());
        var (first, second) = (await GetAsync(queue), await bus.CreateReceiver(entity).NextAsync());
        await PublishAsync("", first.ReplyTo!, new() { CorrelationId = first.CorrelationId });
        await PublishAsync(first.ReplyTo!.Split('/')[0], first.ReplyTo.Split('/', 2)[1], new() { CorrelationId = first.CorrelationId });
        await bus.SendAsync(second.ReplyTo, new ServiceBusMessage { CorrelationId = second.CorrelationId });

        Assert.Equal((Json, Json, Json), (first.ContentType, second.ContentType, second.ApplicationProperties["mqtt.content-type"]));
        Assert.All([int.Parse(first.Expiration!), second.TimeToLive.TotalMilliseconds], ms => Assert.InRange(ms, 400_000, 600_000));
        Assert.All(
            [await NextAsync(), await NextAsync(), await NextAsync()],
            reply => Assert.Equal((responseTopic, correlation), (reply.Topic, Convert.ToHexString(reply.CorrelationData))));
        Assert.Equal(3, (await cluster.Kafka.RecordsAsync("commands")).Count);
    }

    [Fact]
    public async Task A_device_answers_into_the_requesters_queues()
    {
        var (queue, entity) = ((await rabbit.QueueDeclareAsync()).QueueName, (await cluster.CreateAsync()).ToUpperInvariant());
        await using var bus = cluster.CreateClient();

        await PublishAsync("amq.kafka.commands", "down/1", new() { ReplyTo = queue, CorrelationId = "a", Expiration = "600000" });
        var first = await AnswerAsync();
        await bus.SendAsync(
            "amq.kafka.commands/down/2", new ServiceBusMessage { ReplyTo = entity, CorrelationId = "b", ContentType = Json });
        var second = await AnswerAsync();

        Assert.Equal(("a", "b"), ((await GetAsync(queue)).CorrelationId, (await bus.CreateReceiver(entity).NextAsync()).CorrelationId));
        Assert.InRange(first.MessageExpiryInterval, 400u, 600u);
        Assert.Equal(("down/2", Json), (second.Topic, second.ContentType));
        Assert.Contains(second.UserProperties, property => property.Name == "amqp.content-type");
    }

    private Task<MqttApplicationMessage> NextAsync() => inbox.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);

    private async Task<MqttApplicationMessage> AnswerAsync()
    {
        var request = await NextAsync();
        await device.PublishAsync(new() { Topic = request.ResponseTopic, CorrelationData = request.CorrelationData });
        return request;
    }

    private ValueTask PublishAsync(string exchange, string key, BasicProperties properties) =>
        rabbit.BasicPublishAsync(exchange, key, mandatory: true, properties, new byte[1]);

    private async Task<IReadOnlyBasicProperties> GetAsync(string queue)
    {
        BasicGetResult? result = null;
        await Eventually.Holds(async () => (result = await rabbit.BasicGetAsync(queue, autoAck: true)) is not null);
        return result!.BasicProperties;
    }
}
