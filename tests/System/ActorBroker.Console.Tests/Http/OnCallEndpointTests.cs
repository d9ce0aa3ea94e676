using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.Tests.Http;

[Collection(ConsoleCollection.Name)]
public sealed class OnCallEndpointTests(RunningConsole console)
{
    [Fact]
    public async Task Every_reset_is_in_the_audit_log()
    {
        var (topic, group) = (await FillAsync(1), console.NewName("billing"));
        await CommitAsync(group, topic, 10);

        for (var count = 0; count < 7; count++)
        {
            await console.SendAsync("POST", $"/groups/{group}/reset", new { to = new { by = 1 } });
        }

        await console.SendAsync("POST", $"/groups/{group}/reset", new { to = new { latest = true } });

        await Eventually.Holds(async () => (await console.GetAsync($"/audit?search={group}")).AsArray().Count == 9);
        Assert.Equal(
            $"offsets set, 83 forward: {topic}-0 from 17 to 100", $"{(await console.GetAsync($"/audit?search={group}"))[0]!["reason"]}");
    }

    [Fact]
    public async Task The_audit_search_reaches_beyond_the_newest_entries()
    {
        var topic = await console.NewTopicAsync(name: "payroll");
        await using var admin = new KafkaAdmin(new() { BootstrapServers = console.Bootstrap });
        await admin.DeleteTopicsAsync(Enumerable.Range(0, 2_500).Select(static index => $"absent-{index}"));
        await Eventually.Holds(async () => (await console.GetAsync("/audit?search=absent-&limit=5000")).AsArray().Count == 2_500);

        Assert.DoesNotContain(topic, (await console.GetAsync("/audit?limit=1000")).ToJsonString());
        Assert.Equal(
            $"topic {topic}", $"{Assert.Single((await console.GetAsync($"/audit?search={topic}&limit=1")).AsArray())!["resource"]}");
        Assert.Empty((await console.GetAsync($"/audit?search={topic}&rejected=true")).AsArray());
        Assert.Empty((await console.GetAsync($"/audit?search={topic}&until=1000")).AsArray());
    }

    [Fact]
    public async Task A_repeated_failure_is_one_entry_of_the_default_audit_log()
    {
        var (missing, last) = (console.NewName("missing"), console.NewName("last"));
        await using var admin = new KafkaAdmin(new() { BootstrapServers = console.Bootstrap });
        foreach (var topic in Enumerable.Repeat(missing, 20).Append(last))
        {
            await admin.DeleteTopicsAsync([topic]);
        }

        await Eventually.Holds(async () => (await console.GetAsync($"/audit?search={last}")).AsArray().Count == 1);
        Assert.Single((await console.GetAsync($"/audit?search={missing}")).AsArray());
    }

    [Fact]
    public async Task Previews_count_the_records_and_change_nothing()
    {
        var (topic, group) = (await FillAsync(1), console.NewName("billing"));
        await CommitAsync(group, topic, 10);
        var shorter = new { set = new Dictionary<string, string> { ["retention.ms"] = "1h" } };
        var first30 = new { beforeOffsets = new Dictionary<int, long> { [0] = 30 } };

        Assert.Equal(
            [
                $"Topic {topic} will keep records for 1 hour instead of 7 days.", $"This deletes up to 50 records of topic {topic}.",
                $"Group {group} has not read 40 records of them.",
            ],
            Sentences(await console.SendAsync("POST", $"/configs/preview?type=topic&name={topic}", shorter)));
        Assert.Contains(
            "has not read 20 records", Sentences(await console.SendAsync("POST", $"/topics/{topic}/deletion-preview", first30))[1]);
        Assert.Contains("90 unread records", Sentences(await console.GetAsync($"/groups/{group}/deletion-preview"))[1]);
        Assert.Equal("604800000", ValueOf(await console.GetAsync($"/configs?type=topic&name={topic}"), "retention.ms"));
    }

    [Fact]
    public async Task Settings_and_quotas_accept_units()
    {
        var name = console.NewName("units");
        await console.SendAsync("POST", "/topics", new { name, configs = new Dictionary<string, string> { ["retention.bytes"] = "1GiB" } });

        var topic = await console.SendAsync("PATCH", $"/configs?type=topic&name={name}", Set("retention.ms", "3d"));
        var group = await console.SendAsync("PATCH", $"/configs?type=group&name={name}", Set("consumer.session.timeout.ms", "50s"));
        var quota = await console.SendAsync(
            "PUT", "/quotas", new { entity = new { user = name }, setWithUnits = new { producer_byte_rate = "10MB/s" } });

        Assert.Equal(("259200000", "1073741824"), (ValueOf(topic, "retention.ms"), ValueOf(topic, "retention.bytes")));
        Assert.Equal(("50000", "10000000"), (ValueOf(group, "consumer.session.timeout.ms"), $"{quota["values"]!["producer_byte_rate"]}"));
        Assert.Equal(400, (await console.TryAsync("PATCH", $"/configs?type=topic&name={name}", Set("retention.ms", "3GB"))).Status);

        static object Set(string key, string value) => new { set = new Dictionary<string, string> { [key] = value } };
    }

    [Fact]
    public async Task A_filter_for_a_key_reads_one_partition_on_request()
    {
        var path = $"/topics/{await FillAsync(4)}/messages?from=beginning&filter={Uri.EscapeDataString("key == \"k17\" and offset >= 0")}";

        var (located, whole) = (await console.GetAsync($"{path}&locate=true"), await console.GetAsync(path));

        Assert.Equal($"{whole["records"]}", $"{located["records"]}");
        Assert.Equal((int)Assert.Single(located["records"]!.AsArray())!["partition"]!, (int)located["keyPartition"]!);
        Assert.InRange((int)located["scanned"]!, 1, 50);
        Assert.Equal(100, (int)whole["scanned"]!);
    }

    [Theory]
    [InlineData("beginning")]
    [InlineData("end")]
    public async Task A_page_reports_how_much_is_left(string from) =>
        Assert.Equal(70, (int)(await console.GetAsync($"/topics/{await FillAsync(1)}/messages?from={from}&limit=30"))["remaining"]!);

    private static string[] Sentences(JsonNode preview) => [.. preview["consequences"]!.AsArray().Select(static one => $"{one}")];

    private static string ValueOf(JsonNode configs, string name) =>
        $"{configs.AsArray().Single(one => $"{one!["name"]}" == name)!["value"]}";

    private async Task CommitAsync(string group, string topic, long offset)
    {
        await using var admin = new KafkaAdmin(new() { BootstrapServers = console.Bootstrap });
        await admin.AlterGroupOffsetsAsync(
            group, new Dictionary<Model.TopicPartition, OffsetAndMetadata> { [new(topic, 0)] = new(offset) });
    }

    /// <summary>Creates a topic with 100 records, of which the first 50 are a day old.</summary>
    private async Task<string> FillAsync(int partitions)
    {
        var topic = await console.NewTopicAsync(partitions);
        await using var producer = console.Producer();
        var old = DateTimeOffset.UtcNow.AddDays(-1).ToUnixTimeMilliseconds();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(async index =>
            await producer.ProduceAsync(new ProducerRecord(topic, $"k{index}", "v") with { TimestampMs = index < 50 ? old : null })));
        return topic;
    }
}
