using ActorBroker.Mirroring.Tests.Cli;
using ActorBroker.Testing;
using Azure.Messaging.ServiceBus;

namespace ActorBroker.Mirroring.Tests.Standby;

/// <summary>Service Bus entities after a restore or a link's switch.</summary>
public sealed class EntityRecoveryTests : IAsyncLifetime
{
    private const string Config = """
        { "UserConfig": { "Namespaces": [{
          "Queues": [{ "Name": "jobs" }, { "Name": "sagas", "Properties": { "RequiresSession": true } }],
          "Topics": [{ "Name": "events", "Subscriptions": [{ "Name": "paid", "Properties": { "ForwardTo": "jobs" },
            "Rules": [{ "Name": "r",
              "Properties": { "FilterType": "Sql", "SqlFilter": { "SqlExpression": "sys.Label = 'paid'" } } }] }] }] }] } }
        """;

    private readonly DirectoryInfo files = Directory.CreateTempSubdirectory("entities-");
    private LinkedClusters clusters = null!;
    private long deferred;

    private TestKafka East => clusters.Source;

    private TestKafka West => clusters.Target;

    public async Task InitializeAsync()
    {
        var path = Path.Combine(files.FullName, "Config.json");
        await File.WriteAllTextAsync(path, Config);
        clusters = await LinkedClusters.StartAsync(options => Configure(options.AzureConfig(path)), Configure);
        await using var client = new ServiceBusClient(East.AzureConnectionString);
        var (sender, receiver) = (client.CreateSender("jobs"), client.CreateReceiver("jobs"));
        await sender.SendMessagesAsync([new("done"), new("dead"), new("deferred")]);
        await sender.ScheduleMessageAsync(new("scheduled"), East.Now.AddDays(1));
        await receiver.CompleteMessageAsync(await receiver.ReceiveMessageAsync());
        await receiver.DeadLetterMessageAsync(await receiver.ReceiveMessageAsync(), "Poison");
        var message = await receiver.ReceiveMessageAsync();
        await receiver.DeferMessageAsync(message);
        deferred = message.SequenceNumber;
        await client.CreateSender("events").SendMessageAsync(new("forwarded") { Subject = "paid" });
        await (await client.AcceptSessionAsync("sagas", "order-1")).SetSessionStateAsync(new("state"));
        await Eventually.Holds(async () => (await receiver.PeekMessagesAsync(10, fromSequenceNumber: 0)).Count == 3);

        static void Configure(TestKafkaOptions options) => options.Config("mirroring.promote-quiet-period", "50ms").Amqp = true;
    }

    public async Task DisposeAsync()
    {
        await clusters.DisposeAsync();
        files.Delete(recursive: true);
    }

    [Fact]
    public async Task A_restore_brings_back_messages_in_every_state()
    {
        await new LinksShell(East).RunAsync($"backup --dir {files.FullName}/backup");

        await new LinksShell(West).RunAsync($"restore --dir {files.FullName}/backup");

        await ExpectContinuedAsync();
    }

    [Fact]
    public async Task A_failover_continues_with_messages_in_every_state()
    {
        await new LinksShell(West).LinksAsync($"--create --source {East.BootstrapServers} --topics .*");
        foreach (var topic in (await East.Admin.ListTopicsAsync()).Select(static one => one.Name)
            .Where(static name => name.StartsWith("queue.", StringComparison.Ordinal)))
        {
            await clusters.CaughtUpAsync(topic);
            await Eventually.Holds(async () => await StartOfAsync(East, topic) == await StartOfAsync(West, topic), topic);
        }

        await clusters.CaughtUpAsync("_actorbroker-queues");
        await East.Nodes[0].KillAsync();

        var output = await new LinksShell(West).LinksAsync("--failover --yes");

        Assert.DoesNotContain("shortly before the failover", output, StringComparison.Ordinal);
        await ExpectContinuedAsync();

        static async Task<long> StartOfAsync(TestKafka cluster, string group) =>
            await cluster.Admin.ListShareGroupOffsetsAsync(group) is [var found] ? Math.Max(0, found.StartOffset) : 0;
    }

    private async Task ExpectContinuedAsync()
    {
        await using var client = new ServiceBusClient(West.AzureConnectionString, new ServiceBusClientOptions
        {
            RetryOptions = { Mode = ServiceBusRetryMode.Fixed, Delay = TimeSpan.FromMilliseconds(50), MaxRetries = 100 },
        });
        var receiver = client.CreateReceiver(
            "jobs", new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete });
        await Eventually.Holds(async () => (await Task.WhenAny(receiver.PeekMessageAsync())).IsCompletedSuccessfully);

        // A lock that the old leader may have granted ends first.
        West.Advance(TimeSpan.FromMinutes(2));
        await client.CreateSender("events").SendMessagesAsync([new("ignored"), new("new") { Subject = "paid" }]);
        var letter = await client.CreateReceiver("jobs", new ServiceBusReceiverOptions { SubQueue = SubQueue.DeadLetter })
            .ReceiveMessageAsync();
        Assert.Equal(("dead", "Poison"), ($"{letter.Body}", letter.DeadLetterReason));
        Assert.Equal("deferred", $"{(await receiver.ReceiveDeferredMessageAsync(deferred)).Body}");
        Assert.Equal("state", $"{await (await client.AcceptSessionAsync("sagas", "order-1")).GetSessionStateAsync()}");
        Assert.Equal("forwarded new", $"{(await receiver.ReceiveMessageAsync()).Body} {(await receiver.ReceiveMessageAsync()).Body}");
        West.Advance(TimeSpan.FromDays(1));
        Assert.Equal("scheduled", $"{(await receiver.ReceiveMessageAsync()).Body}");
    }
}
