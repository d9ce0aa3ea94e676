using ActorBroker.Client;

namespace ActorBroker.Tests.Cli;

public sealed class SearchCommandTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Fact]
    public async Task A_search_covers_keys_values_headers_and_escaped_JSON()
    {
        await node.Run("", "topics", "create", "letters");
        await using var producer = new KafkaProducer(new() { BootstrapServers = node.Address });
        await producer.ProduceAsync(new("letters", "münchen", "in the key"));
        await producer.ProduceAsync(new("letters", "a", "elsewhere"));
        await producer.ProduceAsync(new("letters", "b", """{"city":"M\u00DCNCHEN"}"""));
        await producer.ProduceAsync(
            new ProducerRecord("letters", "c", "in a header") with { Headers = [new("error", "No route to München"u8.ToArray())] });

        var all = await node.Run("", "consume", "letters", "--search", "München");
        var first = await node.Run("", "consume", "letters", "--search", "route", "-n", "1");

        Assert.Equal((0, "in the key\n{\"city\":\"M\\u00DCNCHEN\"}\nin a header\n"), (all.ExitCode, all.Out));
        Assert.Contains("Searched 4 records.", all.Error);
        Assert.Equal("in a header\n", first.Out);
    }

    [Theory]
    [InlineData(Partitioner.Murmur2)]
    [InlineData(Partitioner.Crc32)]
    public async Task A_key_is_read_from_its_partition_only(Partitioner partitioner)
    {
        var topic = $"keyed-{partitioner}";
        await node.Run("", "topics", "create", topic, "-p", "6");
        var stored = await FillAsync(topic, partitioner);

        var found = await node.Run("", "consume", topic, "--key", "k17");
        var everywhere = await node.Run("", "consume", topic, "--key", "k17", "--all-partitions");

        Assert.Equal(("v17\n", "v17\n"), (found.Out, everywhere.Out));
        Assert.Contains($"Searched {stored.Count(one => one == stored[17])} records in partition {stored[17]},", found.Error);
        Assert.Contains("Searched 60 records.", everywhere.Error);
    }

    [Fact]
    public async Task A_key_is_found_in_all_partitions_after_the_topic_has_grown()
    {
        await node.Run("", "topics", "create", "grown", "-p", "2");
        await FillAsync("grown", Partitioner.Murmur2);
        await node.Run("", "topics", "alter", "grown", "-p", "7");
        await FillAsync("grown", Partitioner.Murmur2);

        var found = await node.Run("", "consume", "grown", "--key", "k17");

        Assert.Equal("v17\nv17\n", found.Out);
        Assert.Contains("Searched 120 records.", found.Error);
    }

    [Fact]
    public async Task A_key_is_found_in_all_partitions_of_a_grown_topic_whose_oldest_records_have_no_keys()
    {
        await node.Run("", "topics", "create", "late-keys", "-p", "1");
        var keyless = string.Concat(Enumerable.Repeat("x\n", 25));
        await node.Run(keyless, "produce", "late-keys");
        await FillAsync("late-keys", Partitioner.Murmur2);
        await node.Run(keyless, "produce", "late-keys");
        await node.Run("", "topics", "alter", "late-keys", "-p", "7");
        await FillAsync("late-keys", Partitioner.Murmur2);

        var found = await node.Run("", "consume", "late-keys", "--key", "k17");

        Assert.Equal("v17\nv17\n", found.Out);
        Assert.Contains("Searched 170 records.", found.Error);
    }

    [Fact]
    public async Task A_search_never_commits_for_a_group() =>
        Assert.Equal(2, (await node.Run("", "consume", "letters", "--search", "x", "--group", "billing")).ExitCode);

    /// <summary>Returns the partition of each record.</summary>
    private async Task<int[]> FillAsync(string topic, Partitioner partitioner)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = node.Address, Partitioner = partitioner });
        return await Task.WhenAll(Enumerable.Range(0, 60)
            .Select(async index => (await producer.ProduceAsync(new(topic, $"k{index}", $"v{index}"))).Partition.Partition));
    }
}
