using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Model.Figures;
using ActorBroker.Protocol;
using ActorBroker.Testing;

namespace ActorBroker.Tests.Lag;

/// <summary>The numbers that coordinators report, and who may see them.</summary>
public sealed class ExactLagTests
{
    [Fact]
    public async Task Markers_and_aborted_records_are_not_lag()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("ledger"));
        await using var producer = kafka.Producer("till");
        await producer.InitTransactionsAsync();
        foreach (var commits in (bool[])[true, false, true, false])
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new ProducerRecord("ledger", null, "a"));
            await producer.ProduceAsync(new ProducerRecord("ledger", null, "b"));
            await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }

        await kafka.CommitAsync("readers", "ledger", 2);
        await Eventually.Holds(async () => (await kafka.Admin.Lag.DescribeAsync("readers")).Partitions[0].EndOffset == 12);

        var partition = Assert.Single((await kafka.Admin.Lag.DescribeAsync("readers")).Partitions);
        Assert.Equal((2L, 6L, true), (partition.Records!.Value, partition.NextOffset!.Value, partition.IsExact));
        var table = await kafka.RunAsync("groups", "--describe", "--group", "readers");
        Assert.Matches(@"readers\s+ledger\s+0\s+2\s+12\s+2\s+-\s+-\s+-\n", table.Out);
    }

    [Fact]
    public async Task The_age_is_that_of_the_next_record_even_within_a_batch()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders"));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, LingerMs = 100 });
        await Task.WhenAll(((int[])[9, 5, 0]).Select(async hours => await producer.ProduceAsync(
            new ProducerRecord("orders", null, "x") { TimestampMs = kafka.Now.AddHours(-hours).ToUnixTimeMilliseconds() })));
        await kafka.CommitAsync("billing", "orders", 1);

        var json = JsonNode.Parse((await kafka.RunAsync("groups", "describe", "billing", "--json")).Out)![0]!;

        Assert.InRange((double)json["offsets"]![0]!["lagSeconds"]!, 18_000, 18_060);
        Assert.InRange((double)json["lag"]!["ageSeconds"]!, 18_000, 18_060);
        Assert.Contains("is 2 records and 5 hours behind", (await kafka.RunAsync("groups", "describe", "billing", "--verbose")).Out);
    }

    [Fact]
    public async Task A_share_group_lags_by_the_records_that_it_has_not_finished()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("jobs"));
        await kafka.RunAsync("configs", "alter", "--group", "workers", "--add-config", "share.auto.offset.reset=earliest");
        await kafka.FillAsync("jobs", 5);
        await using var consumer = new KafkaShareConsumer(new ShareConsumerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            GroupId = "workers",
            AcknowledgementMode = ShareAcknowledgementMode.Explicit,
        });
        await consumer.SubscribeAsync("jobs");
        for (var offset = 0; offset < 3; offset++)
        {
            var record = (await consumer.ConsumeAsync(Eventually.Deadline))!;
            await consumer.AcknowledgeAsync(record, record.Offset == 1 ? AcknowledgeType.Release : AcknowledgeType.Accept);
        }

        await consumer.CommitAsync();

        var partition = Assert.Single((await kafka.Admin.Lag.DescribeAsync("workers")).Partitions);
        Assert.Equal((3L, 1L, true), (partition.Records!.Value, partition.NextOffset!.Value, partition.IsExact));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Partitions_on_other_nodes_are_measured_there_and_a_stopped_node_hides_only_its_own_groups()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders", 3, 1).Brokers = 3);
        string[] groups = [.. Enumerable.Range(0, 12).Select(static number => $"group-{number:00}")];
        for (var partition = 0; partition < 3; partition++)
        {
            await kafka.FillAsync("orders", 2 + partition, partition);
            await Task.WhenAll(groups.Select(group => kafka.CommitAsync(group, "orders", 1, partition)));
        }

        var reports = await kafka.Admin.Lag.ListAsync();

        Assert.Equal(groups, reports.Select(static report => report.GroupId));
        Assert.All(reports, static report => Assert.Equal((6L, true, true), (report.Records, report.IsExact, report.Age is not null)));

        var brokers = (await kafka.Admin.DescribeClusterAsync()).Brokers;
        await kafka.Nodes[2].KillAsync();
        var findings = (await LagChecks.RunAsync(kafka.Admin, brokers, stallMs: 0, default)).ToList();

        Assert.Contains(findings, finding => finding.What.StartsWith($"failed to check the groups of broker {kafka.Nodes[2].Id}"));
        Assert.Contains(findings, static finding => finding.What.Contains("has no members"));
    }

    [Fact]
    public async Task A_user_sees_only_the_groups_and_topics_that_it_may_describe()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders").Topic("salaries")
            .User("admin", "admin-secret").User("bob", "bob-secret")
            .Acl(new(new(AclResourceType.Group, "billing"), "User:bob", AclOperation.Describe))
            .Acl(new(new(AclResourceType.Topic, "orders"), "User:bob", AclOperation.Describe)));
        foreach (var topic in (string[])["orders", "salaries"])
        {
            await kafka.FillAsync(topic, 3, user: "admin");
            await kafka.CommitAsync("billing", topic, 1);
            await kafka.CommitAsync("payroll", topic, 1);
        }

        await using var bob = new KafkaAdmin(
            new ClientOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("bob") });

        var report = Assert.Single(await bob.Lag.ListAsync());
        Assert.Equal(("billing", "orders", 2L), (report.GroupId, Assert.Single(report.Partitions).Partition.Topic, report.Records));
        var denied = await Assert.ThrowsAsync<KafkaException>(() => bob.Lag.DescribeAsync("payroll"));
        Assert.Equal(ErrorCode.GroupAuthorizationFailed, denied.Error);
    }

    [Theory]
    [InlineData("{")]
    [InlineData("null")]
    [InlineData("""{"stallMs":-1}""")]
    public void An_invalid_query_is_not_parsed(string query) => Assert.Null(LagEntry.TryParseQuery(query));
}
