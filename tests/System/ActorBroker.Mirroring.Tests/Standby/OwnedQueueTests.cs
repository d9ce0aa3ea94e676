using ActorBroker.Amqp.Tests.Bridge;
using ActorBroker.Client;
using ActorBroker.Mirroring.Tests.Cli;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Protocol;
using ActorBroker.Testing;
using Azure.Messaging.ServiceBus;
using Azure.Messaging.ServiceBus.Administration;
using RabbitMQ.Client;

namespace ActorBroker.Mirroring.Tests.Standby;

/// <summary>A queue under Kafka's admin calls, restores and links.</summary>
public sealed class OwnedQueueTests : IAsyncLifetime
{
    private const string Jobs = "queue.jobs";

    private readonly string backup = Scratch.Create("owned").FullName;
    private LinkedClusters clusters = null!;
    private QueueUser user = null!;

    private TestKafka East => clusters.Source;

    public async Task InitializeAsync()
    {
        clusters = await LinkedClusters.StartAsync(
            static options => options.Topic("queue.plain").Amqp = true, static options => options.Amqp = true);
        user = await QueueUser.ConnectAsync(East);
        await user.DeclareAsync("jobs");
        await user.Channel.ExchangeDeclareAsync("work", ExchangeType.Fanout, durable: true);
        await user.Channel.QueueBindAsync("jobs", "work", "");
        await user.PublishAsync("jobs", "a", "b");
    }

    public async Task DisposeAsync()
    {
        await user.DisposeAsync();
        await clusters.DisposeAsync();
    }

    [Fact]
    public async Task Admin_calls_do_not_reach_the_messages()
    {
        var deleted = await East.Admin.DeleteTopicsAsync([Jobs, "_actorbroker-queues"]);
        var trimmed = await East.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Jobs, 0)] = -1 });
        var altered = await East.Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [ConfigResource.Topic(Jobs)] = [new("retention.ms", ConfigOperation.Set, "1")],
        });

        Assert.All(
            [deleted[0].Error, deleted[1].Error, trimmed[0].Error, altered[0].Error],
            static error => Assert.Equal(ErrorCode.PolicyViolation, error));
        Assert.Equal("a b", await user.TakeTextAsync("jobs", 2));
    }

    [Fact]
    public async Task The_service_adopts_a_topic_without_an_owner()
    {
        await RunAsync(
            $"configs --alter --topic {Jobs} --add-config {TopicOwner.ProtectionSetting}=false --delete-config {TopicOwner.Setting}");
        await user.DeclareAsync("other");

        await Eventually.Holds(() => Metadata.TopicOwners.OwnerOf(East.Nodes[0].Image!, Jobs) == TopicOwner.Queue("/", "jobs"));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(" --renumber", false)]
    [InlineData("", true)]
    public async Task A_deleted_queue_is_restored_with_its_binding(string options, bool isDeclaredAgain)
    {
        await RunAsync($"backup --dir {backup}");
        await DeleteQueueAsync();
        await RunAsync($"backup --dir {backup}");
        await (isDeclaredAgain ? user.DeclareAsync("jobs") : Task.CompletedTask);

        await RunAsync($"restore --dir {backup} --topic {Jobs}{options}");

        await ExpectRestoredAsync(user);
        Assert.Equal(ErrorCode.PolicyViolation, (await East.Admin.DeleteTopicsAsync([Jobs]))[0].Error);
    }

    [Fact]
    public async Task A_TTL_policy_from_after_the_backup_does_not_expire_the_restored_messages()
    {
        await RunAsync($"backup --dir {backup}");
        await DeleteQueueAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = East.AmqpManagementAddress };
        using var policy = new StringContent("""{"pattern":"^jobs$","definition":{"message-ttl":1}}""", null, "application/json");
        (await http.PutAsync(new Uri("api/policies/%2F/brief", UriKind.Relative), policy)).EnsureSuccessStatusCode();

        await RunAsync($"restore --dir {backup} --topic {Jobs}");

        await user.DeclareAsync("jobs");
        Assert.Equal(2, await user.CountAsync("jobs"));
    }

    [Fact]
    public async Task A_queue_is_restored_into_a_cluster_without_queues()
    {
        await RunAsync($"backup --dir {backup}");

        await new LinksShell(clusters.Target).RunAsync($"restore --dir {backup} --topic {Jobs}");

        await using var west = await QueueUser.ConnectAsync(clusters.Target);
        await ExpectRestoredAsync(west);
    }

    [Fact]
    public async Task A_restored_queue_has_its_chain_of_exchanges_and_reports_a_missing_dead_letter_route()
    {
        await user.Channel.ExchangeDeclareAsync("Shop:OrderPaid", ExchangeType.Fanout, durable: true);
        await user.Channel.ExchangeDeclareAsync("failed", ExchangeType.Fanout, durable: true);
        await user.Channel.ExchangeBindAsync("work", "Shop:OrderPaid", "");
        await user.DeclareAsync("paid", ("x-dead-letter-exchange", "failed"));
        await user.Channel.QueueBindAsync("paid", "work", "");
        await RunAsync($"backup --dir {backup}");

        var output = await new LinksShell(clusters.Target).RunAsync($"restore --dir {backup} --topic queue.paid", exitCode: null);

        await using var west = await QueueUser.ConnectAsync(clusters.Target);
        await west.SendAsync("Shop:OrderPaid", "", "routed");
        Assert.Equal("routed", await west.TakeTextAsync("paid"));
        Assert.Contains("dead-letter route of queue.paid through failed", $"{output}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_its_definition_a_restored_queue_gets_its_messages_when_it_is_declared()
    {
        await RunAsync($"backup --dir {backup} --topic {Jobs}");
        await DeleteQueueAsync();
        await RunAsync($"restore --dir {backup} --topic {Jobs}");

        await Eventually.Holds(() => East.Nodes[0].ServiceProblems.Any(static text => text.Contains($"topic {Jobs} stores")));
        Assert.Equal(2u, (await user.Channel.QueueDeclareAsync("jobs", true, false, false)).MessageCount);
    }

    [Fact]
    public async Task An_entity_is_restored_with_its_dead_letters()
    {
        var admin = new ServiceBusAdministrationClient(East.Nodes[0].AzureConnectionString);
        await using var client = new ServiceBusClient(East.Nodes[0].AzureConnectionString);
        await admin.CreateQueueAsync("Bus");
        await client.CreateSender("Bus").SendMessageAsync(new("failed"));
        var receiver = client.CreateReceiver("Bus");
        await receiver.DeadLetterMessageAsync(await receiver.ReceiveMessageAsync(Eventually.Deadline));
        await RunAsync($"backup --dir {backup}");
        await admin.DeleteQueueAsync("Bus");

        await RunAsync($"restore --dir {backup} --topic queue.bus");

        await Eventually.Holds(async () => (await admin.QueueExistsAsync("Bus")).Value);
        var dead = client.CreateReceiver("Bus", new ServiceBusReceiverOptions { SubQueue = SubQueue.DeadLetter });
        Assert.Equal("failed", $"{(await dead.ReceiveMessageAsync(Eventually.Deadline)).Body}");
    }

    [Fact]
    public async Task A_link_selects_the_topics_of_queues_by_their_owners()
    {
        await East.SendAsync("queue.plain", "not a message"u8.ToArray());
        await user.TakeAsync("jobs");

        await new LinksShell(clusters.Target).LinksAsync($"--create --source {East.BootstrapServers} --topics _actorbroker-queues");
        await Eventually.Holds(async () => await clusters.Target.Admin.ListShareGroupOffsetsAsync(Jobs) is [{ StartOffset: 1 }]);

        Assert.Equal(TopicOwner.Queue("/", "jobs"), Metadata.TopicOwners.OwnerOf(clusters.Image, Jobs));
        Assert.Null(clusters.Image.FindTopic("queue.plain"));
    }

    private static async Task ExpectRestoredAsync(QueueUser client)
    {
        // A declaration completes when the node has all earlier definitions.
        await client.DeclareAsync("unrelated");
        await client.SendAsync("work", "", "routed", new());
        Assert.Equal("a b routed", await client.TakeTextAsync("jobs", 3));
    }

    private async Task DeleteQueueAsync()
    {
        await user.Channel.QueueDeleteAsync("jobs");
        await Eventually.Holds(() => East.Nodes[0].Image!.FindTopic(Jobs) is null);
    }

    private async Task RunAsync(string command) => await new LinksShell(East).RunAsync(command);
}
