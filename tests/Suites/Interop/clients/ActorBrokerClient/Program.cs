// ActorBroker.Client, our own client for .NET. The tests of its room say the rest; here it is beside the others, and on clusters whose nodes restart.
using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using static Checks;

if (args is ["logins"])
{
    await Logins.RunAsync();
    return;
}

if (args is ["steered", var steeredTopic, .. var settings])
{
    await SteeredConsumer.RunAsync(steeredTopic, settings);
    return;
}

const int Partitions = 3;
var bootstrap = Environment.GetEnvironmentVariable("INTEROP_BOOTSTRAP")!;
var replication = short.Parse(Environment.GetEnvironmentVariable("INTEROP_REPLICATION")!);
var prefix = Environment.GetEnvironmentVariable("INTEROP_RUN") + "-actorbroker-";
var count = int.Parse(Environment.GetEnvironmentVariable("INTEROP_RECORDS")!);
var deadline = TimeSpan.FromSeconds(45);
var security = Security is { } way ? Logins.Security(way) : null;
await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = bootstrap, Security = security });

await RunAsync("produce and consume", WriteAndReadAsync);
await RunAsync("transactions", TransactionsAsync);
await RunAsync("offsets in transactions", OffsetsInTransactionsAsync);
await RunAsync("members that the coordinator assigns", AssignedMembersAsync);

async Task WriteAndReadAsync()
{
    var topic = await CreateAsync("records", Partitions);
    await ProduceAsync(topic, i => i % Partitions);
    await using var reader = Consumer(topic);
    reader.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartition(topic, p)));
    Same((await ReadAsync(reader, count)).Select(Describe).Order(StringComparer.Ordinal), Expected(_ => true), "records");
}

// Of ten transactions each third is aborted, with its records in the log.
async Task TransactionsAsync()
{
    var topic = await CreateAsync("transactions", Partitions);
    var each = count / 10;
    await using (var producer = await TransactionalAsync(topic))
    {
        for (var first = 0; first < count; first += each)
        {
            producer.BeginTransaction();
            await Task.WhenAll(Enumerable.Range(first, each).Select(i => producer.ProduceAsync(Record(topic, i, i % Partitions))));
            await (IsCommitted(first) ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }
    }

    foreach (var readCommitted in new[] { true, false })
    {
        await using var reader = Consumer(topic, readCommitted);
        reader.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartition(topic, p)));
        var expected = Expected(i => !readCommitted || IsCommitted(i));
        Same((await ReadAsync(reader, expected.Count)).Select(Describe).Order(StringComparer.Ordinal), expected, readCommitted ? "committed records" : "all records");
    }

    bool IsCommitted(int i) => i / each % 3 != 1;
}

// What is read is written elsewhere, and counts as read when that is committed.
async Task OffsetsInTransactionsAsync()
{
    var (input, output) = (await CreateAsync("input", 1), await CreateAsync("output", 1));
    await ProduceAsync(input, _ => 0);
    await using var producer = await TransactionalAsync(input);
    foreach (var commits in new[] { false, true })
    {
        await using var reader = Consumer(input, readCommitted: true);
        await reader.SubscribeAsync(input);
        var records = await ReadAsync(reader, count);
        producer.BeginTransaction();
        foreach (var record in records)
        {
            await producer.EnqueueAsync(new ProducerRecord(output, record.Key, record.Value, 0));
        }

        await producer.SendOffsetsToTransactionAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new TopicPartition(input, 0)] = new(count) }, reader.GroupMetadata);
        await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        var committed = await reader.CommittedAsync([new TopicPartition(input, 0)]);
        Same(committed.Values.Select(offset => $"{offset.Offset}"), commits ? [$"{count}"] : [], "the committed offset");
    }

    await using var last = Consumer(output, readCommitted: true);
    await last.SubscribeAsync(output);
    Same((await ReadAsync(last, count)).Select(record => record.ValueText!), [.. Enumerable.Range(0, count).Select(Value)], "the output");
}

// Two members read one topic between them, and the one that stays goes on where the other has left (KIP-848).
async Task AssignedMembersAsync()
{
    var topic = await CreateAsync("assigned", Partitions);
    await ProduceAsync(topic, i => i % Partitions);
    await using var stays = Member(topic);
    await stays.SubscribeAsync(topic);
    var read = new List<ConsumeResult> { await stays.ConsumeAsync().AsTask().WaitAsync(deadline) };
    await using (var leaves = Member(topic))
    {
        await leaves.SubscribeAsync(topic);
        using var limit = new CancellationTokenSource(deadline);
        while (leaves.Assignment.Count == 0)
        {
            limit.Token.ThrowIfCancellationRequested();
            read.AddRange(await stays.ConsumeAsync(TimeSpan.FromMilliseconds(20)) is { } record ? [record] : []);
        }

        Same(stays.Assignment.Intersect(leaves.Assignment).Select(partition => $"{partition}"), [], "partitions of two members");
    }

    read.AddRange(await ReadAsync(stays, count - read.Count));
    Same(read.Select(Describe).Order(StringComparer.Ordinal), Expected(_ => true), "records");
}

async Task<string> CreateAsync(string name, int partitions)
{
    (await admin.CreateTopicsAsync([new NewTopic(prefix + name, partitions, replication)])).Single().ThrowIfFailed();
    return prefix + name;
}

async Task ProduceAsync(string topic, Func<int, int> partition)
{
    await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap, Security = security });
    var lost = new ConcurrentQueue<Exception>();
    for (var i = 0; i < count; i++)
    {
        await producer.EnqueueAsync(Record(topic, i, partition(i)), report => Note(report.Error));
    }

    await producer.FlushAsync();
    Same(lost.Select(error => error.Message), [], "delivery errors");

    void Note(Exception? error)
    {
        if (error is not null)
        {
            lost.Enqueue(error);
        }
    }
}

async Task<KafkaProducer> TransactionalAsync(string id)
{
    var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap, Security = security, TransactionalId = id });
    await producer.InitTransactionsAsync();
    return producer;
}

KafkaConsumer Consumer(string group, bool readCommitted = false) => new(new ConsumerOptions
{
    BootstrapServers = bootstrap, Security = security, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false, ReadCommitted = readCommitted,
    SessionTimeoutMs = 10_000, HeartbeatIntervalMs = 500,
});

KafkaConsumer Member(string group) =>
    new(new ConsumerOptions { BootstrapServers = bootstrap, Security = security, GroupId = group, GroupProtocol = GroupProtocol.Consumer, AutoOffsetReset = AutoOffsetReset.Earliest });

async Task<List<ConsumeResult>> ReadAsync(KafkaConsumer reader, int records)
{
    using var limit = new CancellationTokenSource(deadline);
    List<ConsumeResult> got = [];
    while (got.Count < records)
    {
        got.Add(await reader.ConsumeAsync(limit.Token));
    }

    return got;
}

List<string> Expected(Func<int, bool> isWanted) => [.. Enumerable.Range(0, count).Where(isWanted).Select(i => $"{i % Partitions} {Value(i)}").Order(StringComparer.Ordinal)];

static string Describe(ConsumeResult record) => $"{record.Partition.Partition} {record.ValueText}";

static ProducerRecord Record(string topic, int i, int partition) => new ProducerRecord(topic, Key(i), Value(i)) with { Partition = partition };

static void Same(IEnumerable<string> actual, IReadOnlyCollection<string> expected, string what)
{
    var got = actual.ToList();
    if (!got.SequenceEqual(expected))
    {
        throw new InvalidOperationException($"{what}: expected {expected.Count}, got {got.Count}; missing {Some(expected.Except(got))}, unexpected {Some(got.Except(expected))}");
    }

    static string Some(IEnumerable<string> values) => string.Join(", ", values.Take(3));
}
