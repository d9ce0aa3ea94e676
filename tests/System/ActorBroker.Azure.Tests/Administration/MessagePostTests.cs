using System.Text;
using ActorBroker.Client;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Producer;

namespace ActorBroker.Azure.Tests.Administration;

[Collection(nameof(AzureClusters))]
public sealed class MessagePostTests(AzureClusters clusters)
{
    private const string Batch = "application/vnd.microsoft.servicebus.json";

    private AzureCluster Cluster => clusters.Three;

    [Fact]
    public async Task A_message_has_its_broker_properties_and_its_headers()
    {
        var queue = await Cluster.CreateAsync();

        Assert.Equal((201, ""), await PostAsync(
            $"{queue}/messages?timeout=60", "<a/>", "application/xml", $"{queue}/messages",
            ("BrokerProperties", """{"MessageId":"m","Label":"l","TimeToLive":90,"PartitionKey":"k","ViaPartitionKey":"v"}"""),
            ("Priority", "\"5\""), ("Count", "7"), ("Urgent", "true"), ("Plain", "text")));

        await using var client = Cluster.CreateClient(1);
        var message = await client.CreateReceiver(queue).ReceiveMessageAsync();
        Assert.Equal(
            "<a/> application/xml m l 90 k",
            $"{message.Body} {message.ContentType} {message.MessageId} {message.Subject} "
            + $"{message.TimeToLive.TotalSeconds} {message.PartitionKey}");
        Assert.Equal(
            new Dictionary<string, object> { ["Priority"] = "5", ["Count"] = 7L, ["Urgent"] = true, ["Plain"] = "text" },
            message.ApplicationProperties);
    }

    [Fact]
    public async Task A_batch_is_stored_whole_or_not_at_all()
    {
        var queue = await Cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        const string First = """{"Body":"1","BrokerProperties":{"SessionId":"s"},"UserProperties":{"n":1.5}}""";

        Assert.Equal(400, (await PostAsync($"{queue}/messages", $$"""[{{First}},{"Body":"2"}]""", Batch, queue)).Status);
        Assert.Equal(201, (await PostAsync($"{queue}/messages", $"[{First},{First}]", Batch, queue)).Status);

        await using var client = Cluster.CreateClient();
        var messages = await (await client.AcceptSessionAsync(queue, "s")).PeekMessagesAsync(10);
        Assert.Equal([1.5, 1.5], messages.Select(static one => one.ApplicationProperties["n"]));
        Assert.Equal("1", $"{messages[0].Body}");
    }

    [Fact]
    public async Task A_hub_takes_a_partition_or_a_key()
    {
        var hub = AzureCluster.UniqueName("hub");
        (await Cluster.Kafka.Admin.CreateTopicsAsync([new NewTopic(hub, 4)]))[0].ThrowIfFailed();
        await Cluster.Amqp.SyncAsync();
        await using var producer = new EventHubProducerClient(Cluster.ConnectionString(), hub);
        await producer.SendAsync([new("amqp")], new SendEventOptions { PartitionKey = "device" });

        Assert.Equal(201, (await PostAsync($"{hub}/partitions/3/messages", "fixed", "text/plain", hub)).Status);
        var key = ("BrokerProperties", """{"PartitionKey":"device"}""");
        Assert.Equal(201, (await PostAsync($"{hub}/messages", "keyed", "text/plain", hub, key)).Status);
        Assert.Equal(400, (await PostAsync($"{hub}/partitions/4/messages", "", "text/plain", hub)).Status);

        await using var consumer = new EventHubConsumerClient("$Default", Cluster.ConnectionString(), hub);
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var partitions = await consumer.ReadEventsAsync(deadline.Token).Take(3)
            .ToDictionaryAsync(static one => $"{one.Data.EventBody}", static one => one.Partition.PartitionId);
        Assert.Equal(("3", partitions["amqp"]), (partitions["fixed"], partitions["keyed"]));
    }

    [Theory]
    [InlineData("absent", "", "{}", 404)]
    [InlineData(null, "other", "{}", 401)]
    [InlineData(null, "", "{", 400)]
    [InlineData(null, "", """{"TimeToLive":-1}""", 400)]
    public async Task A_bad_request_stores_nothing(string? target, string scope, string properties, int status)
    {
        var queue = await Cluster.CreateAsync();

        var response = await PostAsync($"{target ?? queue}/messages", "body", "text/plain", scope, ("BrokerProperties", properties));

        Assert.Equal(status, response.Status);
        await using var client = Cluster.CreateClient();
        Assert.Null(await client.CreateReceiver(queue).PeekMessageAsync());
    }

    private async Task<(int Status, string Text)> PostAsync(
        string path, string body, string type, string scope, params (string Name, string Value)[] headers)
    {
        using var http = Cluster.CreateHttp();
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body)) { Headers = { ContentType = new(type) } },
        };
        foreach (var (name, value) in headers.Append(("Authorization", AzureCluster.CreateToken(scope, TimeSpan.FromHours(1)))))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
