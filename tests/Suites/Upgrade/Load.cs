using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Harness;
using ActorBroker.Model;

namespace ActorBroker.Upgrade;

/// <summary>Writers that have each record acknowledged by all replicas, and a group that reads along. At the end all that was acknowledged must be there once, and the group must have had it once.</summary>
internal sealed class Load : IAsyncDisposable
{
    private const string Topic = "load";
    private const string Group = "readers";
    private const int Writers = 6;
    private const int CommitEach = 100;

    /// <summary>A steady load that leaves the processors to the nodes.</summary>
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(200);

    private readonly string bootstrap;
    private readonly CancellationTokenSource stopWriting = new();
    private readonly CancellationTokenSource stopReading = new();
    private readonly ConcurrentQueue<string> problems = new();
    private readonly ConcurrentDictionary<string, int> seen = new();
    private readonly int[] acknowledged = new int[Writers];
    private readonly KafkaProducer producer;
    private readonly Task[] writing;
    private readonly Task[] reading;

    private Load(string bootstrap)
    {
        this.bootstrap = bootstrap;
        producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap, LingerMs = 0, DeliveryTimeoutMs = 180_000, RequestTimeoutMs = 10_000 });
        writing = [.. Enumerable.Range(0, Writers).Select(WriteAsync)];
        reading = [ReadAsync(GroupProtocol.Consumer), ReadAsync(GroupProtocol.Consumer)];
    }

    public int Acknowledged => acknowledged.Sum();

    public static async Task<Load> StartAsync(string bootstrap, short replicas)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = bootstrap });
        (await admin.CreateTopicsAsync([new NewTopic(Topic, Writers, replicas) { Configs = new Dictionary<string, string?> { ["min.insync.replicas"] = "2" } }]))[0].ThrowIfFailed();
        return new Load(bootstrap);
    }

    /// <summary>Ends the writers, waits until the group has read everything, and judges.</summary>
    public async Task JudgeAsync(CheckReport report)
    {
        await stopWriting.CancelAsync();
        await Task.WhenAll(writing);
        var wanted = Enumerable.Range(0, Writers).SelectMany(writer => Enumerable.Range(0, acknowledged[writer]).Select(i => Name(writer, i))).ToList();
        await Nodes.Await("the group has read everything", () => Task.FromResult(!problems.IsEmpty || wanted.TrueForAll(seen.ContainsKey)));
        await stopReading.CancelAsync();
        await Task.WhenAll(reading);
        report.Add("every record was taken", problems.IsEmpty && wanted.Count > 0, problems.IsEmpty ? $"{wanted.Count} records" : string.Join("; ", problems.Take(3)));
        var twice = seen.Where(static record => record.Value > 1).Select(static record => record.Key).ToList();
        report.Add("the group had each record once", twice.Count == 0 && seen.Count == wanted.Count, $"{seen.Count} records, {twice.Count} more than once {string.Join(' ', twice.Take(5))}".TrimEnd());
        var stored = await StoredAsync();
        var isWhole = stored.Order(StringComparer.Ordinal).SequenceEqual(wanted.Order(StringComparer.Ordinal));
        report.Add("the log has each record once", isWhole, $"{stored.Count} records");
    }

    public async ValueTask DisposeAsync()
    {
        await stopWriting.CancelAsync();
        await stopReading.CancelAsync();
        await producer.DisposeAsync();
        stopWriting.Dispose();
        stopReading.Dispose();
    }

    private static string Name(int writer, int i) => $"{writer}-{i}";

    /// <summary>One record after the other, each to the writer's own partition.</summary>
    private async Task WriteAsync(int writer)
    {
        try
        {
            while (!stopWriting.IsCancellationRequested)
            {
                await producer.ProduceAsync(new ProducerRecord(Topic, null, Name(writer, acknowledged[writer])) with { Partition = writer });
                acknowledged[writer]++;
                await Task.Delay(Pace);
            }
        }
        catch (KafkaException e)
        {
            problems.Enqueue($"writer {writer} after {acknowledged[writer]} records: {e.Message}");
        }
    }

    private async Task ReadAsync(GroupProtocol protocol)
    {
        try
        {
            await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = bootstrap, GroupId = Group, GroupProtocol = protocol, AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false });
            await consumer.SubscribeAsync([Topic], new CommitOnRevocation(consumer));
            var uncommitted = 0;
            while (!stopReading.IsCancellationRequested)
            {
                if (await consumer.ConsumeAsync(Look) is { } record)
                {
                    seen.AddOrUpdate(record.ValueText!, 1, static (_, times) => times + 1);
                    uncommitted++;
                }

                if (uncommitted >= CommitEach)
                {
                    await consumer.CommitAsync();
                    uncommitted = 0;
                }
            }
        }
        catch (KafkaException e)
        {
            problems.Enqueue($"a reader: {e.Message}");
        }
    }

    private async Task<List<string>> StoredAsync()
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = bootstrap, AutoOffsetReset = AutoOffsetReset.Earliest });
        TopicPartition[] partitions = [.. Enumerable.Range(0, Writers).Select(static partition => new TopicPartition(Topic, partition))];
        var ends = await consumer.EndOffsetsAsync(partitions);
        consumer.Assign(partitions);
        var stored = new List<string>();
        while (partitions.Any(partition => (consumer.PositionOf(partition) ?? 0) < ends[partition]))
        {
            if (await consumer.ConsumeAsync(Look) is { } record)
            {
                stored.Add(record.ValueText!);
            }
        }

        return stored;
    }
}
