using ActorBroker.Protocol;
using ActorBroker.Records;

namespace ActorBroker.Tests.Requests;

/// <summary>Logs that the settings at the start kept from being compacted are compacted by those that were made since.</summary>
public sealed class LiveCleanerSettingsTests
{
    private const string Topic = "keys";

    private static readonly string[] Compacting = ["log.cleanup.policy=compact", "log.segment.bytes=100", "log.cleaner.backoff.ms=10", "log.flush.offset.checkpoint.interval.ms=10"];

    [Theory]
    [InlineData("log.cleaner.io.max.bytes.per.second", "1", "1000000000")]
    [InlineData("log.cleaner.min.compaction.lag.ms", "3600000", "0")]
    public Task What_held_compactions_up_does_not_any_more(string setting, string before, string now) => OnNode([$"{setting}={before}"], async (client, _) =>
    {
        for (var number = 0; number < 10; number++)
        {
            await Produce(client, "same");
        }

        await client.AlterBroker("1", (setting, now));

        await Eventually.Holds(async () => await CountRecords(client) < 3);
    });

    [Theory]
    [InlineData("log.cleaner.min.cleanable.ratio", "0.01")]
    [InlineData("log.cleaner.max.compaction.lag.ms", "1")]
    public Task Logs_that_are_clean_enough_or_young_enough_are_not_any_more(string setting, string now) => OnNode(["log.cleaner.min.cleanable.ratio=1"], async (client, directory) =>
    {
        // The first compaction is always due. What it leaves is clean, so that never again all of the log is dirty.
        await Produce(client, "once");
        await Produce(client, "same");
        var compacted = Path.Combine(directory, "cleaner-offset-checkpoint");
        await Eventually.Holds(() => File.Exists(compacted) && File.ReadAllLines(compacted).Contains($"{Topic} 0 1"));
        while (await CountRecords(client) < 30)
        {
            await Produce(client, "same");
        }

        await client.AlterBroker("1", (setting, now));

        await Eventually.Holds(async () => await CountRecords(client) < 15);
    });

    [Fact]
    public Task A_batch_with_too_many_keys_for_the_memory_at_the_start_is_compacted_with_that_of_now() => OnNode(["log.segment.bytes=3000", "log.cleaner.dedupe.buffer.size=1024", "log.cleaner.min.compaction.lag.ms=3600000"], async (client, _) =>
    {
        string[] keys = [.. Enumerable.Range(0, 100).Select(number => "key-" + number)];
        await Produce(client, keys);
        await Produce(client, keys);
        await Produce(client, keys);

        await client.AlterBroker("1", ("log.cleaner.dedupe.buffer.size", "1000000"));
        await client.AlterBroker("1", ("log.cleaner.min.compaction.lag.ms", "0"));

        await Eventually.Holds(async () => await CountRecords(client) == 200);
    });

    private static async Task OnNode(string[] settings, Func<WireClient, string, Task> test)
    {
        var node = new RunningNode { Settings = [.. Compacting, .. settings] };
        await node.InitializeAsync();
        try
        {
            using var client = await WireClient.Connect(node.Address);
            await client.CreateTopic(Topic);
            await test(client, node.DataDirectory);
        }
        finally
        {
            await node.DisposeAsync();
        }
    }

    private static async Task Produce(WireClient client, params string[] keys)
    {
        using var builder = new RecordBatchBuilder();
        foreach (var key in keys)
        {
            builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), System.Text.Encoding.UTF8.GetBytes(key), "value"u8);
        }

        Assert.Equal(ErrorCode.None, (await client.Produce(Topic, builder.BuildArray())).ErrorCode);
    }

    private static async Task<int> CountRecords(WireClient client)
    {
        var count = 0;
        for (long next = 0; ;)
        {
            var offsets = WireClient.Values(await client.Fetch(Topic, next)).Select(value => value.Offset).Where(offset => offset >= next).ToList();
            if (offsets.Count == 0)
            {
                return count;
            }

            count += offsets.Count;
            next = offsets[^1] + 1;
        }
    }
}
