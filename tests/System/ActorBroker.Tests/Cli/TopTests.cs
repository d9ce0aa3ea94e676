using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Testing;
using ActorBroker.Tests.Lag;

namespace ActorBroker.Tests.Cli;

/// <summary>The rankings of <c>top</c>.</summary>
public sealed class TopTests
{
    [Fact]
    public async Task The_heaviest_producer_topic_and_key_come_first_and_the_console_masks_the_key()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders").Topic("notes")
            .Config("console.masking", """["orders:key"]""").Http = true);
        using var console = new HttpClient { BaseAddress = kafka.Nodes[0].HttpAddress };
        await ProduceAsync(kafka, "shop", "orders", 100);
        await ProduceAsync(kafka, "diary\e[2J", "notes", 5);

        var top = JsonNode.Parse((await kafka.RunAsync("top", "--json")).Out)!;
        var page = JsonNode.Parse(await console.GetStringAsync("/api/v1/top?limit=1"))!;

        Assert.Equal(["shop", "diary\e[2J"], top["producers"]!.AsArray().Select(static one => $"{one!["clientId"]}"));
        Assert.Equal(("orders", "orders"), ($"{top["topics"]![0]!["topic"]}", $"{top["storage"]![0]!["topic"]}"));
        Assert.Equal(("hot", "***"), ($"{top["keys"]![0]!["key"]}", $"{Assert.Single(page["keys"]!.AsArray())!["key"]}"));
        Assert.InRange((double)top["keys"]![0]!["share"]!, 0.7, 0.9);
        var text = await kafka.RunAsync("top");
        Assert.Equal((0, "", false), (text.ExitCode, text.Error, text.Out.Contains('\e')));
        Assert.Matches(@"PRODUCER .*\nshop ", text.Out);
    }

    [Fact]
    public async Task Keys_need_Read_and_topics_need_Describe()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders").Topic("salaries").Topic("secrets")
            .User("admin", "admin-secret").User("bob", "bob-secret")
            .Acl(new(new(AclResourceType.Cluster, "kafka-cluster"), "User:bob", AclOperation.DescribeConfigs))
            .Acl(new(new(AclResourceType.Topic, "orders"), "User:bob", AclOperation.Read))
            .Acl(new(new(AclResourceType.Topic, "salaries"), "User:bob", AclOperation.Describe)));
        await using var bob = new KafkaAdmin(
            new ClientOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("bob") });
        string[] topics = ["orders", "salaries", "secrets"];
        await Task.WhenAll(topics.Select(topic => ProduceAsync(kafka, topic, topic, 20, "admin")));

        var usage = await new UsageReader(bob, 10).ReadAsync(default);

        Assert.Equal(3, (await new UsageReader(kafka.Admin, 10).ReadAsync(default)).Keys.Count);
        Assert.Equal("orders", Assert.Single(usage.Keys).Topic);
        Assert.Equal(["orders", "salaries"], usage.Topics.Select(static topic => topic.Topic).Order());
        Assert.Equal(["orders", "salaries"], usage.Producers.Select(static client => client.ClientId).Order());
    }

    /// <summary>Four in five records have the same key.</summary>
    private static async Task ProduceAsync(TestKafka kafka, string clientId, string topic, int count, string? user = null)
    {
        await using var producer = new KafkaProducer(
            new ProducerOptions { BootstrapServers = kafka.BootstrapServers, ClientId = clientId, Security = kafka.SecurityOf(user) });
        await Task.WhenAll(Enumerable.Range(0, count).Select(async number =>
            await producer.ProduceAsync(new ProducerRecord(topic, number % 5 == 0 ? $"{Guid.NewGuid()}" : "hot", "value"))));
    }
}
