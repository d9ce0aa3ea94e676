using ActorBroker.Client;
using ActorBroker.Model;

namespace StreamsWorker;

/// <summary>Produces the input and checks the output, in a process that is not measured.</summary>
internal sealed class WorkloadData(string bootstrap)
{
    private const int RecordsPerMs = 10;
    private static readonly string Padding = new('x', 90);

    private readonly long originMs = DateTimeOffset.UtcNow.AddHours(-1).ToUnixTimeMilliseconds();
    private readonly ConsumerOptions options = new() { BootstrapServers = bootstrap, ReadCommitted = true };
    private readonly Dictionary<string, (int Records, int Keys)> inputs = [];
    private readonly Dictionary<(string Workload, string Input), (long Records, long Hash)> digests = [];

    public async Task FillAsync(string topic, int records, int keys)
    {
        inputs[topic] = (records, keys);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap });
        foreach (var (key, value, timeMs) in RecordsOf(topic))
        {
            await producer.EnqueueAsync(topic == WorkloadRun.Table
                ? new ProducerRecord(topic, key, key) { TimestampMs = originMs - 1 }
                : new ProducerRecord(topic, key, value) { TimestampMs = timeMs });
        }

        await producer.FlushAsync();
    }

    /// <summary>Waits until the application has committed its whole input.</summary>
    public async Task WaitAsync(string id, string input, int records)
    {
        await using var admin = new KafkaAdmin(options);
        while ((await admin.ListGroupOffsetsAsync(id)).Where(row => row.Partition.Topic == input).Sum(static row => row.Offset)
            < records)
        {
            await Task.Delay(50);
        }
    }

    /// <summary>Returns whether the output matches a sequential computation, and deletes the application's topics.</summary>
    public async Task<bool> CheckAsync(string id, string workload, string input)
    {
        var isTable = workload is "count" or "windowed-sum";
        if (!digests.TryGetValue((workload, input), out var expected))
        {
            digests[(workload, input)] = expected = await DigestAsync(Expected(workload, input).ToAsyncEnumerable(), isTable);
        }

        var actual = await DigestAsync(ReadAsync($"{id}-out"), isTable);
        if (actual != expected)
        {
            Console.WriteLine($"{id} has wrong results: their count and hash are {actual} instead of {expected}.");
        }

        await using var admin = new KafkaAdmin(options);
        await admin.DeleteTopicsAsync([$"{id}-out", $"{id}-state-changelog"]);
        return actual == expected;
    }

    /// <summary>Returns a digest that is independent of order. In a table, only the last value of each key counts.</summary>
    private static async Task<(long Records, long Hash)> DigestAsync(IAsyncEnumerable<(string Key, string Value)> records, bool isTable)
    {
        var (count, sum, latest) = (0L, 0L, new Dictionary<string, long>());
        await foreach (var record in records)
        {
            if (isTable)
            {
                latest[record.Key] = record.GetHashCode();
            }
            else
            {
                (count, sum) = (count + 1, sum + record.GetHashCode());
            }
        }

        return isTable ? (latest.Count, latest.Values.Sum()) : (count, sum);
    }

    private IEnumerable<(string Key, string Value, long TimeMs)> RecordsOf(string topic)
    {
        var (records, keys) = inputs[topic];
        for (var index = 0; index < records; index++)
        {
            // Multiplying by a large prime permutes the keys, so that stores do not receive them in order.
            yield return ($"key-{index * 2_654_435_761L % keys:D8}", $"{Padding}{index:D10}", originMs + (index / RecordsPerMs));
        }
    }

    private IEnumerable<(string Key, string Value)> Expected(string workload, string input) => workload switch
    {
        "map-filter" => from record in RecordsOf(input) where record.Value[^1] < '5' select (record.Key, record.Value.ToUpperInvariant()),
        "count" => RecordsOf(input).CountBy(static record => record.Key).Select(static row => (row.Key, $"{row.Value}")),
        "windowed-sum" => RecordsOf(input)
            .AggregateBy(
                static record => $"{record.Key}@{record.TimeMs - (record.TimeMs % WorkloadRun.WindowMs)}",
                0L, static (sum, record) => sum + record.Value.Length)
            .Select(static row => (row.Key, $"{row.Value}")),
        "table-join" => RecordsOf(input).Select(static record => (record.Key, record.Value + record.Key)),
        _ => throw new ArgumentException($"Unknown workload: {workload}"),
    };

    private async IAsyncEnumerable<(string Key, string Value)> ReadAsync(string topic)
    {
        // The high watermarks include a last transaction whose markers are still being written.
        await using var admin = new KafkaAdmin(options);
        var ends = await admin.ListOffsetsAsync(Enumerable.Range(0, WorkloadRun.Partitions)
            .ToDictionary(number => new TopicPartition(topic, number), static _ => OffsetSpec.Latest));
        await using var consumer = new KafkaConsumer(options);
        consumer.Assign(ends.Select(static end => KeyValuePair.Create(end.Partition, 0L)));
        while (ends.Any(end => (consumer.PositionOf(end.Partition) ?? 0) < end.Offset))
        {
            while (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(20)) is { } record)
            {
                yield return (record.KeyText!, record.ValueText!);
            }
        }
    }
}
