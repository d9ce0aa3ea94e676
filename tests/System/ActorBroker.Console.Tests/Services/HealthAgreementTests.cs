using System.Diagnostics;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Services;

/// <summary>The console's overview and <c>doctor</c> report the same findings, each once.</summary>
public sealed class HealthAgreementTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task Both_report_a_failed_connector_and_a_failed_service()
    {
        var entry = SampleService.Entry with { Create = static _ => new SampleService(static () => throw new IOException("no start")) };
        await using var kafka = await SampleService.StartClusterAsync(
            static options => options.Topic("states").Config("connect.status-topic", "states").Brokers = 2, entry);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        foreach (var task in (int[])[0, 2, 10])
        {
            await producer.ProduceAsync(new("states", $"status-task-archive-{task}", """{"state":"FAILED","trace":"not JSON"}"""));
        }

        foreach (var node in kafka.Nodes)
        {
            using var client = new ScriptClient(node.HttpAddress);
            Assert.StartsWith("503 ", await client.CallAsync("GET", "/sample/caller"));
        }

        var doctor = await RunAsync(kafka, "doctor", "--json");
        var overview = await WaitForOverviewAsync(kafka, static problems => problems.Contains("archive") && problems.Contains("sample"));

        foreach (var findings in (JsonNode[])[JsonNode.Parse(doctor)!, overview])
        {
            Assert.Contains("asks 0, 2, 10 of connector archive have failed: not JSON", $"{Single(findings, "archive")["what"]}");
            Assert.Contains("the logs of nodes 1, 2", $"{Single(findings, "sample service")["advice"]}");
        }

        Assert.Equal("/connectors/archive", $"{Single(overview, "archive")["link"]}");
        Assert.Equal("", (await RunAsync(kafka, "topics", "--list", "--exclude-internal")).Trim());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Both_report_a_stuck_group_and_summarize_topics_with_the_same_problem()
    {
        await using var kafka = await TestKafka.StartAsync(static options =>
        {
            options.Topic("orders").Http = true;
            Array.ForEach(["a", "b", "c", "d"], name => options.Topic($"strict-{name}", 1, 1, ("min.insync.replicas", "2")));
        });
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord("orders", null, "x"));
        await kafka.Admin.AlterGroupOffsetsAsync(
            "billing", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(0) });
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            // The session must outlast the steps of the clock.
            BootstrapServers = kafka.BootstrapServers, GroupId = "billing", EnableAutoCommit = false,
            GroupProtocol = GroupProtocol.Classic, SessionTimeoutMs = 1_800_000,
        });
        await consumer.SubscribeAsync("orders");
        Assert.NotNull(await consumer.ConsumeAsync(Eventually.Deadline));

        var doctor = await RunAsync(kafka, "doctor", "--json", "--watch-ms", "1");
        var overview = await WaitForOverviewAsync(kafka, static problems => problems.Contains("billing") && problems.Contains("strict"));

        foreach (var findings in (JsonNode[])[JsonNode.Parse(doctor)!, overview])
        {
            Assert.Contains("has made no progress", $"{Single(findings, "billing")["what"]}");
            Assert.Contains("The same applies to 3 other topics", $"{Single(findings, "strict-")["what"]}");
        }

        Assert.Equal("/groups/billing", $"{Single(overview, "billing")["link"]}");
    }

    private static JsonNode Single(JsonNode findings, string text) =>
        Assert.Single(findings.AsArray(), finding => $"{finding!["what"]}".Contains(text))!;

    private static async Task<string> RunAsync(TestKafka kafka, params string[] arguments)
    {
        using var program = Process.Start(new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "actorbroker"), [.. arguments, "--bootstrap-server", kafka.BootstrapServers])
        {
            RedirectStandardOutput = true,
        })!;
        return await program.StandardOutput.ReadToEndAsync();
    }

    private static async Task<JsonNode> WaitForOverviewAsync(TestKafka kafka, Func<string, bool> isComplete)
    {
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);
        JsonNode problems = null!;
        await Eventually.Holds(async () =>
        {
            problems = JsonNode.Parse(await client.GetStringAsync("/api/v1/overview"))!["problems"]!;
            kafka.Advance(TimeSpan.FromSeconds(10)); // The slow checks are repeated only after a while.
            return isComplete($"{problems}");
        });
        return problems;
    }
}
