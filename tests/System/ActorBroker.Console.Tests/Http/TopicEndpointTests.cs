namespace ActorBroker.WebConsole.Tests.Http;

[Collection(ConsoleCollection.Name)]
public sealed class TopicEndpointTests(RunningConsole console)
{
    [Fact]
    public async Task A_topic_is_created_filled_looked_at_and_deleted()
    {
        var topic = console.NewName("topic");

        await console.SendAsync("POST", "/topics?validateOnly=true", new { name = topic });
        Assert.Equal(404, (await console.TryAsync("GET", $"/topics/{topic}")).Status);
        await console.SendAsync("POST", "/topics", new { name = topic, partitions = 2, configs = new Dictionary<string, string> { ["retention.ms"] = "60000" } });
        await console.SendAsync("POST", $"/topics/{topic}/messages", new { partition = 1, value = "x" });

        Assert.Equal(60_000, (await console.GetAsync("/topics")).AsArray().Single(row => row!["name"]!.GetValue<string>() == topic)!["retentionMs"]!.GetValue<long>());
        var partition = (await console.GetAsync($"/topics/{topic}"))["partitions"]![1]!;
        Assert.Equal((1, 1), (partition["endOffset"]!.GetValue<long>(), partition["segments"]!.GetValue<int>()));
        Assert.Equal(409, (await console.TryAsync("POST", "/topics", new { name = topic })).Status);
        await console.SendAsync("DELETE", $"/topics/{topic}", null);
        Assert.Equal(404, (await console.TryAsync("DELETE", $"/topics/{topic}")).Status);
        Assert.DoesNotContain((await console.GetAsync("/topics")).AsArray(), row => row!["name"]!.GetValue<string>() == topic);
    }

    [Fact]
    public async Task A_topic_is_protected_deleted_undeleted_and_purged()
    {
        var topic = await console.NewTopicAsync();
        var id = (string?)(await console.GetAsync($"/topics/{topic}"))["id"];
        await console.SendAsync("PUT", $"/topics/{topic}/deletion-protection", new { enabled = true });
        Assert.True((bool?)(await console.GetAsync($"/topics/{topic}"))["deletionProtection"]);
        Assert.Contains("protected against deletion", $"{await console.TryAsync("DELETE", $"/topics/{topic}")}");
        await console.SendAsync("PUT", $"/topics/{topic}/deletion-protection", new { enabled = false });
        await console.SendAsync("DELETE", $"/topics/{topic}", null);
        Assert.Contains((await console.GetAsync("/deleted-topics")).AsArray(), row => (string?)row!["id"] == id);

        await console.SendAsync("POST", $"/deleted-topics/{id}/undelete", new { name = $"{topic}-old" });

        Assert.Equal(id, (string?)(await console.GetAsync($"/topics/{topic}-old"))["id"]);
        await console.SendAsync("DELETE", $"/topics/{topic}-old", null);
        await console.SendAsync("DELETE", $"/deleted-topics/{id}", null);
        Assert.Equal(404, (await console.TryAsync("POST", $"/deleted-topics/{id}/undelete", new { })).Status);
    }

    [Fact]
    public async Task Partitions_are_added_and_records_deleted()
    {
        var topic = await console.NewTopicAsync();
        for (var i = 0; i < 3; i++)
        {
            await console.SendAsync("POST", $"/topics/{topic}/messages", new { partition = 0, value = "x" });
        }

        await console.SendAsync("POST", $"/topics/{topic}/partitions", new { count = 3 });
        var deleted = await console.SendAsync("POST", $"/topics/{topic}/delete-records", new { beforeOffsets = new Dictionary<string, long> { ["0"] = 2 } });

        Assert.Equal(2, deleted[0]!["startOffset"]!.GetValue<long>());
        Assert.Equal(3, (await console.GetAsync($"/topics/{topic}"))["partitions"]!.AsArray().Count);
        Assert.Equal(400, (await console.TryAsync("POST", $"/topics/{topic}/delete-records", new { beforeOffsets = new Dictionary<string, long> { ["9"] = 2 } })).Status);
    }

    [Fact]
    public async Task Who_changes_what_another_has_changed_is_told()
    {
        var configs = $"/configs?type=topic&name={await console.NewTopicAsync()}";
        var seen = new Dictionary<string, string> { ["retention.ms"] = "604800000" };

        var first = await console.SendAsync("PATCH", configs, new { set = new Dictionary<string, string> { ["retention.ms"] = "1000" }, ifUnchanged = seen });
        var (status, problem) = await console.TryAsync("PATCH", configs, new { set = new Dictionary<string, string> { ["retention.ms"] = "2000" }, ifUnchanged = seen });

        Assert.Equal(("1000", "DYNAMIC_TOPIC_CONFIG"), Retention(first));
        Assert.Equal((409, "CONFLICT"), (status, problem["error"]!.GetValue<string>()));
        Assert.Equal(("604800000", "DEFAULT_CONFIG"), Retention(await console.SendAsync("PATCH", configs, new { reset = new[] { "retention.ms" } })));
        Assert.Equal(400, (await console.TryAsync("PATCH", configs, new { set = new Dictionary<string, string> { ["retention.ms"] = "soon" } })).Status);
    }

    private static (string, string) Retention(System.Text.Json.Nodes.JsonNode configs) =>
        configs.AsArray().Single(static one => one!["name"]!.GetValue<string>() == "retention.ms") is { } row ? (row["value"]!.GetValue<string>(), row["source"]!.GetValue<string>()) : default;
}
