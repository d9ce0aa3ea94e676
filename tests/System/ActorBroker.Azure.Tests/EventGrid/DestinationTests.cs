using ActorBroker.Client;
using Azure.Messaging.EventGrid;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.ServiceBus.Administration;

namespace ActorBroker.Azure.Tests.EventGrid;

[Collection(nameof(AzureClusters))]
public sealed class DestinationTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_queue_and_a_hub_can_have_the_topic_s_name(int nodes)
    {
        var cluster = clusters.Of(nodes);
        await using var topic = await TestTopic.CreateAsync(cluster);
        await cluster.EntitiesOf().CreateAsync(new(Queues.Topology.BusKind.Queue, topic.Name) { RequiresSession = true });
        (await cluster.Kafka.Admin.CreateTopicsAsync([new NewTopic(topic.Name, 1)]))[0].ThrowIfFailed();
        await cluster.Amqp.SyncAsync();
        const string Properties = "{'SessionId':{'type':'dynamic','value':'subject'},'Team':{'type':'static','value':'shop'}}";
        await topic.SubscribeAsync("bus", $"'serviceBus':'{topic.Name}','properties':{Properties}");
        await topic.SubscribeAsync("hub", $"'eventHub':'{topic.Name}'");
        await topic.SubscribeAsync("sessionless", $"'serviceBus':'{topic.Name}'");

        await topic.PublishAsync("1");

        await using var client = cluster.CreateClient();
        var message = await (await client.AcceptNextSessionAsync(topic.Name)).ReceiveMessageAsync();
        Assert.Equal(("1", "orders/1", '{'), (EventGridEvent.Parse(message.Body).Id, message.SessionId, $"{message.Body}"[0]));
        Assert.Equal(("BUS", "shop"), (message.ApplicationProperties["aeg-subscription-name"], message.ApplicationProperties["Team"]));
        await using var consumer = new EventHubConsumerClient("$Default", cluster.ConnectionString(), topic.Name);
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var read = (await consumer.ReadEventsFromPartitionAsync("0", EventPosition.Earliest, deadline.Token).FirstAsync()).Data;
        Assert.Equal(("1", "Notification"), (EventGridEvent.ParseMany(read.EventBody)[0].Id, read.Properties["aeg-event-type"]));
        Assert.Contains("SessionId", $"{(await topic.WaitForDeadLettersAsync("sessionless", 1))[0]}");
    }

    [Fact]
    public async Task Events_are_retried_until_their_queue_exists()
    {
        var cluster = clusters.Single;
        await using var topic = await TestTopic.CreateAsync(cluster);
        Assert.Contains(
            "does not exist yet", $"{(await topic.DeclareAsync($"'subscription':'s','serviceBus':'{topic.Name}'"))["warning"]}");
        await topic.PublishAsync("1");
        await topic.WaitForCountAsync("s", "scheduled", 1);

        await topic.Management.DeclareAsync(topic.Name);
        cluster.Kafka.Advance(TimeSpan.FromSeconds(11));

        await topic.Management.WaitForReadyAsync(topic.Name, 1);
        Assert.Equal("1", EventGridEvent.Parse(new((await topic.Management.PeekAsync(topic.Name))[0])).Id);
    }

    [Fact]
    public async Task Service_Bus_s_administration_leaves_the_entities_as_they_are()
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Single);
        var admin = new ServiceBusAdministrationClient(clusters.Single.ConnectionString());
        var path = $"{topic.Name}.event-grid";

        Assert.DoesNotContain(await admin.GetTopicsAsync().ToListAsync(), one => one.Name == path);
        await Assert.ThrowsAsync<ArgumentException>(() => admin.CreateSubscriptionAsync(path, "other"));
        await Assert.ThrowsAsync<ArgumentException>(async () => await admin.UpdateTopicAsync(await admin.GetTopicAsync(path)));
    }

    [Fact]
    public async Task No_other_protocol_sends_or_forwards_to_a_topic()
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Single);
        await using var client = clusters.Single.CreateClient();
        var path = $"{topic.Name}.event-grid";

        var sent = await Record.ExceptionAsync(() => client.CreateSender(path).SendMessageAsync(new("{}")));
        var forwarded = await Record.ExceptionAsync(() => clusters.Single.CreateAsync(entity => entity with { ForwardTo = path }));

        Assert.Contains("only through event-grid.listener", sent?.Message);
        Assert.Contains("cannot forward", forwarded?.Message);
    }
}
