using System.Net.Http.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Cli;

public sealed class AuditCommandTests
{
    [Fact]
    public async Task A_new_cluster_creates_a_bounded_internal_topic_for_its_first_change()
    {
        await using var kafka = await StartAsync();
        await using var admin = new KafkaAdmin(new() { BootstrapServers = kafka.BootstrapServers });
        Assert.Equal("No audit entries match.\n", (await RunAsync(kafka, "audit")).Out);
        Assert.Empty(await admin.ListTopicsAsync(includeInternal: true));

        await RunAsync(kafka, "topics create orders");

        await ExpectAsync(kafka, "--search orders", "CreateTopics  topic orders");
        Assert.Equal(["orders"], (await admin.ListTopicsAsync()).Select(static topic => topic.Name));
        Assert.Equal("orders\n", (await RunAsync(kafka, "topics list")).Out);
        Assert.Contains("117440512", (await RunAsync(kafka, "configs describe -t __audit")).Out);
        await using var producer = new KafkaProducer(new() { BootstrapServers = kafka.BootstrapServers });
        var forged = await Assert.ThrowsAnyAsync<KafkaException>(async () => await producer.ProduceAsync(new("__audit", "k", "{}")));
        Assert.Equal(ErrorCode.InvalidTopicException, forged.Error);
    }

    [Fact]
    public async Task A_cluster_without_an_audit_topic_says_so()
    {
        await using var kafka = await TestKafka.StartAsync();

        var run = await RunAsync(kafka, "audit");

        Assert.Equal((1, true), (run.ExitCode, run.Error.Contains("has no audit topic")));
    }

    [Fact]
    public async Task Resets_are_recorded_and_a_consumers_progress_is_not()
    {
        await using var kafka = await StartAsync();
        await RunAsync(kafka, "topics create orders");
        await CommandRun.Of(string.Concat(Enumerable.Repeat("x\n", 100)), ["produce", "orders", "-b", kafka.BootstrapServers]);
        await using (var consumer = new KafkaConsumer(new() { BootstrapServers = kafka.BootstrapServers, GroupId = "billing" }))
        {
            consumer.Assign(new Dictionary<TopicPartition, long> { [new("orders", 0)] = 0 });
            for (var count = 0; count < 10; count++)
            {
                await consumer.ConsumeAsync();
                await consumer.CommitAsync();
            }
        }

        await RunAsync(kafka, "groups reset-offsets billing -t orders --to-latest --execute");

        Assert.Equal(2, (await ExpectAsync(kafka, "--search billing", "offsets set, 90 forward: orders-0 from 10 to 100")).Count('\n'));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Yesterdays_changes_are_selected_by_time()
    {
        await using var kafka = await StartAsync();
        await RunAsync(kafka, "topics create orders");
        await ExpectAsync(kafka, "--since yesterday", "topic orders");

        Assert.DoesNotContain("orders", (await RunAsync(kafka, "audit --since 3d --until 1d")).Out);
        Assert.DoesNotContain("orders", (await RunAsync(kafka, "audit --since 2999-01-01")).Out);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_purge_and_deletion_of_a_queue_in_memory_are_recorded()
    {
        await using var kafka = await StartAsync(static options => options.Http = true);
        var url = new Uri(kafka.Nodes[0].HttpAddress, "rabbitmq");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await RunAsync(kafka, $"queues create jobs --transient --management-url {url}");
        foreach (var verb in (string[])["purge", "delete"])
        {
            var message = new { routing_key = "jobs", payload = "x" };
            (await http.PostAsJsonAsync($"{url}/api/exchanges/%2F/amq.default/publish", message)).EnsureSuccessStatusCode();
            await RunAsync(kafka, $"queues {verb} jobs --management-url {url}");
        }

        Assert.Contains("purged 1 messages", await ExpectAsync(kafka, "--search jobs", "deleted with 1 messages"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_forced_abort_and_deleted_records_are_recorded()
    {
        await using var kafka = await StartAsync(static options => options.Topic("orders"));
        await using var producer = new KafkaProducer(new() { BootstrapServers = kafka.BootstrapServers, TransactionalId = "till" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", null, "x"));

        var abort = await RunAsync(kafka, "transactions --abort --topic orders --partition 0 --start-offset 0");
        await kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("orders", 0)] = 1 });

        Assert.True(abort.ExitCode == 0, $"{abort}");
        Assert.Matches(@"transaction of producer \d+ aborted", await ExpectAsync(kafka, "--search orders-0", "records deleted below 1"));
    }

    [Fact]
    public async Task A_deletion_works_on_a_full_disk()
    {
        var node = new RunningNode { Settings = [$"storage.min-free-bytes={1L << 60}", "audit.default-topic=true"] };
        await node.InitializeAsync();
        try
        {
            await node.Run("", "topics", "create", "orders");

            var deletion = await node.Run("", "topics", "delete", "orders");

            Assert.Equal((0, ""), (deletion.ExitCode, (await node.Run("", "topics", "list")).Out));
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_user_is_added_with_permissions_in_one_command()
    {
        await using var kafka = await StartAsync(static options => options
            .Config("authorizer.type", "standard").Config("super.users", "User:ANONYMOUS"));
        string[] add = ["users", "add", "shop", "-b", kafka.BootstrapServers, "--produce-to", "orders", "--consume-from", "pay-*"];

        var incomplete = await CommandRun.Of("secret\n", add);
        var added = await CommandRun.Of("secret\n", [.. add, "--group", "shop"]);

        await using var admin = new KafkaAdmin(new() { BootstrapServers = kafka.BootstrapServers });
        Assert.Equal((2, 0), (incomplete.ExitCode, added.ExitCode));
        Assert.Equal(
            [
                "Create Literal orders", "Describe Literal orders", "Describe Prefixed pay-", "Read Literal shop", "Read Prefixed pay-",
                "Write Literal orders",
            ],
            (await admin.Acls.DescribeAsync(new AclFilter { Principal = "User:shop" }))
                .Select(static acl => $"{acl.Operation} {acl.Resource.Pattern} {acl.Resource.Name}").Order());
    }

    private static Task<TestKafka> StartAsync(Action<TestKafkaOptions>? configure = null) => TestKafka.StartAsync(options =>
    {
        options.Config("audit.default-topic", "true");
        configure?.Invoke(options);
    });

    private static Task<CommandRun> RunAsync(TestKafka kafka, string command) =>
        CommandRun.Of([.. command.Split(' '), "-b", kafka.BootstrapServers]);

    private static async Task<string> ExpectAsync(TestKafka kafka, string options, string text)
    {
        CommandRun? run = null;
        await Eventually.Holds(async () => (run = await RunAsync(kafka, $"audit {options}")).Out.Contains(text), details: () => $"{run}");
        return run!.Out;
    }
}
