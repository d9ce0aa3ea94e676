using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.WebConsole.Tests.Http;

[Collection(ConsoleCollection.Name)]
public sealed class GroupEndpointTests(RunningConsole console)
{
    [Theory]
    [InlineData(GroupProtocol.Classic, "classic")]
    [InlineData(GroupProtocol.Consumer, "consumer")]
    public async Task A_group_is_shown_with_its_members_and_moved_when_they_are_gone(GroupProtocol protocol, string type)
    {
        var (topic, group) = (await FilledAsync(4), console.NewName("group"));
        await using (var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = console.Bootstrap, GroupId = group, GroupProtocol = protocol, AutoOffsetReset = AutoOffsetReset.Earliest }))
        {
            await consumer.SubscribeAsync(topic);
            await consumer.ConsumeAsync();
            await consumer.CommitAsync();

            var shown = await console.GetAsync($"/groups/{group}");
            Assert.Equal((type, 1), (shown["type"]!.GetValue<string>(), shown["members"]!.GetValue<int>()));
            Assert.Equal((1, 4, 3), (Number(shown, "committed"), Number(shown, "end"), Number(shown, "lag")));
            Assert.Equal(topic, shown["membersList"]![0]!["subscribed"]![0]!.GetValue<string>());
            Assert.Contains(shown["timeline"]!.AsArray(), static one => one!["what"]!.GetValue<string>() == "joined");
            Assert.Equal(409, (await console.TryAsync("POST", $"/groups/{group}/reset", new { to = new { earliest = true } })).Status);
            Assert.Equal(409, (await console.TryAsync("DELETE", $"/groups/{group}")).Status);
        }

        await Eventually.Holds(async () => (await console.GetAsync($"/groups/{group}"))["members"]!.GetValue<int>() == 0);
        var committed = Number(await console.GetAsync($"/groups/{group}"), "committed");
        var preview = await console.SendAsync("POST", $"/groups/{group}/reset", new { to = new { latest = true }, dryRun = true });
        Assert.Equal((4L, 4 - committed), (preview[0]!["to"]!.GetValue<long>(), preview[0]!["moves"]!.GetValue<long>()));
        Assert.Equal(committed, Number(await console.GetAsync($"/groups/{group}"), "committed"));
        await console.SendAsync("POST", $"/groups/{group}/reset", new { to = new { offset = 99 }, topics = new Dictionary<string, int[]?> { [topic] = null } });
        Assert.Equal(4, Number(await console.GetAsync($"/groups/{group}"), "committed"));
        await console.SendAsync("DELETE", $"/groups/{group}", null);
        Assert.Equal(404, (await console.TryAsync("GET", $"/groups/{group}")).Status);
    }

    [Fact]
    public async Task A_running_group_is_paused_moved_and_resumed()
    {
        var (topic, group) = (await FilledAsync(4), console.NewName("group"));
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = console.Bootstrap,
            GroupId = group,
            HeartbeatIntervalMs = 100,
        });
        await consumer.SubscribeAsync(topic);
        var first = consumer.ConsumeAsync().AsTask();
        await Eventually.Holds(() => consumer.Assignment.Count == 1);

        await console.SendAsync("POST", $"/groups/{group}/pause", new { });
        var topics = new Dictionary<string, int[]?> { [topic] = null };
        await console.SendAsync("POST", $"/groups/{group}/reset", new { to = new { offset = 1 }, topics, live = true });
        var skip = await console.SendAsync("POST", $"/groups/{group}/skip", new { topic, partition = 0, from = 1 });
        var repeated = await console.TryAsync("POST", $"/groups/{group}/skip", new { topic, partition = 0, from = 1 });

        var shown = await console.GetAsync($"/groups/{group}");
        Assert.Equal((2, 409), ((int)skip["newOffset"]!, repeated.Status));
        Assert.Equal(("*", "Paused", false), ($"{shown["paused"]}", $"{shown["cause"]}", first.IsCompleted));
        await console.SendAsync("POST", $"/groups/{group}/resume", new { });
        Assert.Equal(2, (await first.WaitAsync(Eventually.Deadline)).Offset);
    }

    [Fact]
    public async Task Uncommitted_partitions_lag_by_their_retained_records()
    {
        var (topic, group) = (await console.NewTopicAsync(3), console.NewName("group"));
        foreach (var partition in (int[])[0, 0, 1, 1, 1])
        {
            await console.SendAsync("POST", $"/topics/{topic}/messages", new { partition, value = "x" });
        }

        await console.SendAsync("POST", $"/topics/{topic}/delete-records", new { beforeOffsets = new Dictionary<int, long> { [1] = 1 } });
        await using var admin = new KafkaAdmin(new() { BootstrapServers = console.Bootstrap });
        await admin.AlterGroupOffsetsAsync(group, new Dictionary<Model.TopicPartition, OffsetAndMetadata> { [new(topic, 0)] = new(1) });

        var shown = await console.GetAsync($"/groups/{group}");

        Assert.Equal(["1/1", "/2", "/0"], shown["offsets"]!.AsArray().Select(static row => $"{row!["committed"]}/{row["lag"]}"));
        Assert.Equal(3, (long)shown["lag"]!);
        await Eventually.Holds(async () =>
            (await console.GetAsync("/groups")).AsArray().Any(row => (string?)row!["group"] == group && (long?)row["lag"] == 3));
    }

    [Fact]
    public async Task Open_transactions_are_shown_with_what_they_hold_back_and_aborted()
    {
        var (topic, id) = (await FilledAsync(1), console.NewName("payments"));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = console.Bootstrap, TransactionalId = id });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord(topic, null, "open"));
        await console.SendAsync("POST", $"/topics/{topic}/messages", new { value = "waits" });

        var open = (await console.GetAsync("/transactions")).AsArray().Single(one => one!["transactionalId"]!.GetValue<string>() == id)!;
        var place = open["partitions"]![0]!;
        var aborted = await console.SendAsync("POST", "/transactions/abort", new { topic, partition = 0, producerId = open["producerId"]!.GetValue<long>(), producerEpoch = open["epoch"]!.GetValue<int>() });

        Assert.Equal((1, 2), (place["startOffset"]!.GetValue<long>(), place["holdsBack"]!.GetValue<long>()));
        Assert.Equal("fenced", aborted["how"]!.GetValue<string>());
        await Eventually.Holds(async () => (await console.GetAsync("/transactions")).AsArray().All(one => one!["transactionalId"]!.GetValue<string>() != id));
        Assert.Equal(404, (await console.TryAsync("POST", "/transactions/abort", new { topic, partition = 0, producerId = 12345, producerEpoch = 0 })).Status);
        await Assert.ThrowsAnyAsync<KafkaException>(() => producer.CommitTransactionAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Dead_letters_of_a_share_group_are_sent_back()
    {
        var (topic, group, letters) = (await FilledAsync(2), console.NewName("workers"), console.NewName("dlq."));
        await console.SendAsync("POST", "/topics", new { name = letters, partitions = 1, configs = new Dictionary<string, string> { ["errors.deadletterqueue.group.enable"] = "true" } });
        await console.SendAsync("PATCH", $"/configs?type=group&name={group}", new
        {
            set = new Dictionary<string, string> { ["errors.deadletterqueue.topic.name"] = letters, ["errors.deadletterqueue.copy.record.enable"] = "true", ["share.auto.offset.reset"] = "earliest" },
        });
        await using (var worker = new KafkaShareConsumer(new ShareConsumerOptions { BootstrapServers = console.Bootstrap, GroupId = group, AcknowledgementMode = ShareAcknowledgementMode.Explicit }))
        {
            await worker.SubscribeAsync(topic);
            await worker.AcknowledgeAsync(await worker.ConsumeAsync(), AcknowledgeType.Reject);
            await worker.CommitAsync();
            await Eventually.Holds(async () => (await console.GetAsync($"/share-groups/{group}"))["deadLetters"]!["records"]!.GetValue<long>() == 1);
        }

        var sent = await console.SendAsync("POST", $"/share-groups/{group}/resend", new { topic = letters, partition = 0, offset = 0 });

        Assert.Equal((topic, 2L), (sent["topic"]!.GetValue<string>(), sent["offset"]!.GetValue<long>()));
        Assert.Equal(400, (await console.TryAsync("POST", $"/share-groups/{group}/resend", new { topic, partition = 0, offset = 0 })).Status);
        Assert.NotEmpty((await console.GetAsync($"/share-groups/{group}"))["sharePartitions"]!.AsArray());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task What_members_of_a_share_group_have_is_shown_and_its_lag_remembered()
    {
        var (topic, group) = (await FilledAsync(3), console.NewName("packers"));
        await console.SendAsync("PATCH", $"/configs?type=group&name={group}", new { set = new Dictionary<string, string> { ["share.auto.offset.reset"] = "earliest" } });
        await using (var worker = new KafkaShareConsumer(new ShareConsumerOptions { BootstrapServers = console.Bootstrap, GroupId = group, AcknowledgementMode = ShareAcknowledgementMode.Explicit }))
        {
            await worker.SubscribeAsync(topic);
            await worker.ConsumeAsync();

            var partition = (await console.GetAsync($"/share-groups/{group}"))["sharePartitions"]![0]!;
            var (available, acquired) = (partition["available"]!.GetValue<long>(), partition["acquired"]!.GetValue<long>());
            Assert.True(acquired > 0, $"{partition}");
            Assert.Equal(3, available + acquired);
        }

        await Eventually.Holds(async () => (await console.GetAsync($"/share-groups/{group}"))["sharePartitions"]![0]!["acquired"]!.GetValue<long>() == 0, "others may have the records");
        await Eventually.Holds(async () => (await console.GetAsync($"/history?subject=group/{group}&minutes=1"))[0]!["metrics"]!["lag"] is JsonArray lags && lags.Any(static lag => lag?.GetValue<double>() == 3), "the lag is remembered");
    }

    private static long Number(JsonNode group, string name) => group["offsets"]![0]![name]!.GetValue<long>();

    private async Task<string> FilledAsync(int records)
    {
        var topic = await console.NewTopicAsync();
        for (var i = 0; i < records; i++)
        {
            await console.SendAsync("POST", $"/topics/{topic}/messages", new { value = $"{i}" });
        }

        return topic;
    }
}
