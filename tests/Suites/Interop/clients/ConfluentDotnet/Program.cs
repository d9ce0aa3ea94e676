// Confluent.Kafka (NuGet), the .NET binding of librdkafka, with an idempotent producer.
using System.Diagnostics;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using static Checks;

if (args is ["logins"])
{
    await Logins.RunAsync();
    return;
}

var replication = short.Parse(Environment.GetEnvironmentVariable("INTEROP_REPLICATION")!);
var prefix = Environment.GetEnvironmentVariable("INTEROP_RUN") + "-confluent-dotnet-";
var count = int.Parse(Environment.GetEnvironmentVariable("INTEROP_RECORDS")!);
const int Partitions = 3;
var deadline = TimeSpan.FromSeconds(45);
using var admin = new AdminClientBuilder(new AdminClientConfig(Connect())).Build();

await RunAsync("admin", AdministerAsync);
foreach (var codec in Enum.GetValues<CompressionType>())
{
    await RunAsync("produce and consume " + codec.ToString().ToLowerInvariant(), () => WriteAndReadAsync(codec));
}
await RunAsync("group rebalance range", () => RebalanceAsync(PartitionAssignmentStrategy.Range));
await RunAsync("group rebalance cooperative-sticky", () => RebalanceAsync(PartitionAssignmentStrategy.CooperativeSticky));
await RunAsync("members that the coordinator assigns", AssignedMembersAsync);
await RunAsync("static member comes back", StaticMemberAsync);
await RunAsync("live group changes its protocol", ChangeProtocolAsync);
await RunAsync("commit and resume", CommitAndResumeAsync);
await RunAsync("read by timestamp", ReadByTimestampAsync);
await RunAsync("transactions", TransactionsAsync);
await RunAsync("offsets in transactions", OffsetsInTransactionsAsync);

async Task AdministerAsync()
{
    var topic = await CreateAsync("admin", 2, new() { ["retention.ms"] = "3600000" });
    Equal(PartitionsOf(topic), 2, "partitions");
    var resource = new ConfigResource { Type = ResourceType.Topic, Name = topic };
    Equal(await ConfigAsync(resource, "retention.ms"), "3600000", "retention.ms");
    await admin.CreatePartitionsAsync([new PartitionsSpecification { Topic = topic, IncreaseTo = 4 }]);
    Await(() => PartitionsOf(topic) == 4, "four partitions");
    await admin.AlterConfigsAsync(new() { [resource] = [new ConfigEntry { Name = "retention.ms", Value = "7200000" }] });
    Equal(await ConfigAsync(resource, "retention.ms"), "7200000", "the altered retention.ms");
    await admin.DeleteTopicsAsync([topic]);
    Await(() => admin.GetMetadata(deadline).Topics.All(t => t.Topic != topic), "the deletion");
}

async Task WriteAndReadAsync(CompressionType codec)
{
    var topic = await CreateAsync("codec-" + (int)codec, Partitions);
    await ProduceAsync(topic, codec, count, i => i % Partitions);
    using var reader = Consumer(topic);
    reader.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartitionOffset(topic, p, Offset.Beginning)));
    var actual = Read(reader, count).Select(Describe).Order(StringComparer.Ordinal);
    reader.Close();
    var expected = Enumerable.Range(0, count).Select(i => $"{i % Partitions}:{i / Partitions} {Key(i)}={Value(i)} index={i}").Order(StringComparer.Ordinal);
    Equal(string.Join('\n', actual), string.Join('\n', expected), "records");

    static string Describe(ConsumeResult<string, string> r) =>
        $"{r.Partition.Value}:{r.Offset.Value} {r.Message.Key}={r.Message.Value} index={Encoding.UTF8.GetString(r.Message.Headers.GetLastBytes("index"))}";
}

async Task RebalanceAsync(PartitionAssignmentStrategy strategy)
{
    var topic = await CreateAsync("group-" + strategy, 4);
    using var first = Consumer(topic, strategy);
    first.Subscribe(topic);
    Await(() => first.Assignment.Count == 4, "all partitions for the only member", () => Poll(first, 50));
    using (var second = Consumer(topic, strategy))
    {
        second.Subscribe(topic);
        Await(Shared, "two members sharing the partitions", () => { Poll(first, 50); Poll(second, 50); });
        second.Close();

        bool Shared() => first.Assignment.Count > 0 && second.Assignment.Count > 0
            && first.Assignment.Count + second.Assignment.Count == 4 && !first.Assignment.Intersect(second.Assignment).Any();
    }
    Await(() => first.Assignment.Count == 4, "all partitions after the other left", () => Poll(first, 50));
    first.Close();
}

// KIP-848. One of the members subscribes by an expression, which the coordinator resolves.
async Task AssignedMembersAsync()
{
    var topic = await CreateAsync("assigned", 4);
    List<string> seen = [];
    using var first = Member(topic, GroupProtocol.Consumer);
    first.Subscribe($"^{topic[..^1]}[c-d]$");
    Await(() => first.Assignment.Count == 4, "all partitions for the only member", () => Collect([first], seen));
    using (var second = Member(topic, GroupProtocol.Consumer))
    {
        second.Subscribe(topic);
        Await(() => AreShared(first, second), "two members sharing the partitions", () => Collect([first, second], seen));
        await ProduceAsync(topic, CompressionType.None, count, i => i % 4);
        Await(() => seen.Count >= count, "all records", () => Collect([first, second], seen));
        second.Close();
    }
    Await(() => first.Assignment.Count == 4, "all partitions after the other left", () => Collect([first], seen));
    first.Close();
    Equal(Lines(seen), Places(count), "records");
}

// Within its session it gets its partitions back, and the other member keeps its own all the time.
async Task StaticMemberAsync()
{
    var topic = await CreateAsync("static", 4);
    using var stays = Member(topic, GroupProtocol.Consumer, "a");
    stays.Subscribe(topic);
    string held, kept;
    using (var leaves = Member(topic, GroupProtocol.Consumer, "b"))
    {
        leaves.Subscribe(topic);
        Await(() => AreShared(stays, leaves), "two members sharing the partitions", () => Collect([stays, leaves], []));
        (held, kept) = (Assigned(leaves), Assigned(stays));
        leaves.Close();
    }
    using var again = Member(topic, GroupProtocol.Consumer, "b");
    again.Subscribe(topic);
    Await(() => again.Assignment.Count > 0, "partitions for the returned member", () =>
    {
        Collect([stays, again], []);
        Equal(Assigned(stays), kept, "the other member's partitions");
    });
    Equal(Assigned(again), held, "the returned member's partitions");
    again.Close();
    stays.Close();

    static string Assigned(IConsumer<string, string> member) => Lines(member.Assignment.Select(partition => $"{partition.Partition.Value}"));
}

// Members of the one protocol are replaced by those of the other and back, while the group reads: nothing is lost, and nothing comes twice.
async Task ChangeProtocolAsync()
{
    const GroupProtocol Classic = GroupProtocol.Classic, Assigned = GroupProtocol.Consumer;
    var topic = await CreateAsync("protocols", 4);
    Queue<IConsumer<string, string>> members = [];
    List<string> seen = [];
    List<ConsumerGroupType> types = [];
    var written = 0;
    foreach (var joins in new GroupProtocol?[] { Classic, Classic, Assigned, Assigned, null, null, Classic, Classic, null, null })
    {
        if (joins is { } protocol)
        {
            var member = Member(topic, protocol);
            member.Subscribe(topic);
            members.Enqueue(member);
        }
        else
        {
            Leave(members.Dequeue());
        }
        await ProduceAsync(topic, CompressionType.None, count / 10, i => i % 4);
        written += count / 10;
        Await(() => seen.Count >= written && members.All(member => member.Assignment.Count > 0) && members.Sum(member => member.Assignment.Count) == 4,
            $"everything read and assigned after {joins?.ToString() ?? "leaving"}", () => Collect(members, seen));
        types.Add(await TypeOfAsync(topic));
    }
    foreach (var member in members)
    {
        Leave(member);
    }
    Equal(Lines(seen), Places(written), "records");
    Equal(string.Concat(types.Select(type => type == ConsumerGroupType.Consumer ? 1 : 0)), "0011111110", "whether it was a consumer group");

    // Closed while it is to rebalance, librdkafka leaves the group before it calls the handler, which has no positions then.
    void Leave(IConsumer<string, string> member)
    {
        Await(() => IsCommitted(member), "a member's last commit", () => Collect([member], seen));
        member.Close();
        member.Dispose();
    }
}

// When the node that is asked ends meanwhile, librdkafka does not ask again.
async Task<ConsumerGroupType> TypeOfAsync(string group)
{
    for (var clock = Stopwatch.StartNew(); ; await Task.Delay(100))
    {
        try
        {
            return (await admin.DescribeConsumerGroupsAsync([group])).ConsumerGroupDescriptions[0].GroupType;
        }
        catch (DescribeConsumerGroupsException problem) when (clock.Elapsed < deadline && problem.Results.ConsumerGroupDescriptions[0].Error.Code == ErrorCode.Local_Transport)
        {
        }
    }
}

static bool IsCommitted(IConsumer<string, string> member)
{
    try
    {
        member.Commit();
        return true;
    }
    catch (KafkaException refused)
    {
        return refused.Error.Code == ErrorCode.Local_NoOffset;
    }
}

// Commits what it has read before it gives partitions up.
IConsumer<string, string> Member(string group, GroupProtocol protocol, string? instanceId = null)
{
    var config = new ConsumerConfig(Connect())
    {
        GroupId = group, GroupProtocol = protocol, GroupInstanceId = instanceId, AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false,
        TopicMetadataRefreshIntervalMs = 1_000,
    };
    if (protocol == GroupProtocol.Classic)
    {
        config.HeartbeatIntervalMs = 500;
    }
    return new ConsumerBuilder<string, string>(config)
        .SetPartitionsRevokedHandler((member, positions) =>
        {
            if (positions.Where(position => !position.Offset.IsSpecial).ToList() is { Count: > 0 } read)
            {
                member.Commit(read);
            }
        })
        .Build();
}

static bool AreShared(IConsumer<string, string> first, IConsumer<string, string> second) =>
    first.Assignment.Count == 2 && second.Assignment.Count == 2 && !first.Assignment.Intersect(second.Assignment).Any();

static void Collect(IEnumerable<IConsumer<string, string>> members, List<string> seen)
{
    foreach (var member in members)
    {
        while (Poll(member, 20) is { } record)
        {
            seen.Add($"{record.Partition.Value}:{record.Offset.Value}");
        }
    }
}

// Where records are that were written in turn to four partitions.
static string Places(int records) => Lines(Enumerable.Range(0, records).Select(i => $"{i % 4}:{i / 4}"));

static string Lines(IEnumerable<string> texts) => string.Join('\n', texts.Order(StringComparer.Ordinal));

async Task CommitAndResumeAsync()
{
    var topic = await CreateAsync("commit", 1);
    var half = count / 2;
    await ProduceAsync(topic, CompressionType.Zstd, count, _ => 0);
    using (var before = Consumer(topic))
    {
        before.Subscribe(topic);
        Equal(Read(before, half)[half - 1].Offset.Value, half - 1L, "the last offset of the first half");
        before.Commit([new TopicPartitionOffset(topic, 0, half)]);
        before.Close();
    }
    using var after = Consumer(topic);
    after.Subscribe(topic);
    var rest = Read(after, count - half);
    Equal((rest[0].Offset.Value, rest[^1].Offset.Value, rest.Count), ((long)half, count - 1L, count - half), "the second half");
    Equal(after.Committed([new TopicPartition(topic, 0)], deadline)[0].Offset.Value, (long)half, "the committed offset");
    after.Close();
    Equal(admin.ListGroup(topic, deadline)?.Group, topic, "the listed group");
}

async Task ReadByTimestampAsync()
{
    var topic = await CreateAsync("time", 1);
    var first = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 600_000;
    await ProduceAsync(topic, CompressionType.None, 100, _ => 0, first);
    using var reader = Consumer(topic);
    Equal(ForTime(first + 41_500), 42L, "the offset for a time");
    Equal(ForTime(first + 1_000_000) is -1 or 100, true, "a time after the end gives the end");
    var ends = reader.QueryWatermarkOffsets(new TopicPartition(topic, 0), deadline);
    Equal((ends.Low.Value, ends.High.Value), (0L, 100L), "first and end offset");
    reader.Assign(new TopicPartitionOffset(topic, 0, 42));
    Equal(Read(reader, 58)[0].Message.Timestamp.UnixTimestampMs, first + 42_000, "the first timestamp from there");
    reader.Close();

    long ForTime(long time) => reader.OffsetsForTimes([new TopicPartitionTimestamp(topic, 0, new Timestamp(time, TimestampType.CreateTime))], deadline)[0].Offset.Value;
}

// Of ten transactions each third is aborted, with its records in the log.
async Task TransactionsAsync()
{
    var topic = await CreateAsync("transactions", Partitions);
    var each = count / 10;
    using (var producer = Transactional(topic))
    {
        for (var first = 0; first < count; first += each)
        {
            producer.BeginTransaction();
            await Task.WhenAll(Enumerable.Range(first, each).Select(i => producer.ProduceAsync(new TopicPartition(topic, i % Partitions), new Message<string, string> { Key = Key(i), Value = Value(i) })));
            if (IsCommitted(first))
            {
                producer.CommitTransaction(deadline);
            }
            else
            {
                producer.AbortTransaction(deadline);
            }
        }
    }
    foreach (var isolation in Enum.GetValues<IsolationLevel>())
    {
        using var reader = Consumer(topic, isolation: isolation);
        reader.Assign(Enumerable.Range(0, Partitions).Select(p => new TopicPartitionOffset(topic, p, Offset.Beginning)));
        var expected = Enumerable.Range(0, count).Where(i => isolation == IsolationLevel.ReadUncommitted || IsCommitted(i)).Select(i => $"{i % Partitions} {Value(i)}").Order(StringComparer.Ordinal).ToList();
        var actual = Read(reader, expected.Count).Select(r => $"{r.Partition.Value} {r.Message.Value}").Order(StringComparer.Ordinal);
        reader.Close();
        Equal(string.Join('\n', actual), string.Join('\n', expected), $"{isolation}");
    }

    bool IsCommitted(int i) => i / each % 3 != 1;
}

// What is read is written elsewhere, and counts as read when that is committed.
async Task OffsetsInTransactionsAsync()
{
    var (input, output) = (await CreateAsync("input", 1), await CreateAsync("output", 1));
    await ProduceAsync(input, CompressionType.None, count, _ => 0);
    using var producer = Transactional(input);
    foreach (var commits in new[] { false, true })
    {
        using var reader = Consumer(input, isolation: IsolationLevel.ReadCommitted);
        reader.Subscribe(input);
        var records = Read(reader, count);
        producer.BeginTransaction();
        records.ForEach(record => producer.Produce(new TopicPartition(output, 0), record.Message));
        producer.SendOffsetsToTransaction([new TopicPartitionOffset(input, 0, count)], reader.ConsumerGroupMetadata, deadline);
        if (commits)
        {
            producer.CommitTransaction(deadline);
        }
        else
        {
            producer.AbortTransaction(deadline);
        }
        Equal(reader.Committed([new TopicPartition(input, 0)], deadline)[0].Offset, commits ? count : Offset.Unset, "the committed offset");
        reader.Close();
    }
    using var last = Consumer(output, isolation: IsolationLevel.ReadCommitted);
    last.Subscribe(output);
    Equal(string.Join('\n', Read(last, count).Select(r => r.Message.Value)), string.Join('\n', Enumerable.Range(0, count).Select(Value)), "the output");
    last.Close();
}

IProducer<string, string> Transactional(string id)
{
    var producer = new ProducerBuilder<string, string>(new ProducerConfig(Connect()) { TransactionalId = id, LingerMs = 5 }).Build();
    producer.InitTransactions(deadline);
    return producer;
}

async Task<string> CreateAsync(string name, int partitions, Dictionary<string, string>? configs = null)
{
    await admin.CreateTopicsAsync([new TopicSpecification { Name = prefix + name, NumPartitions = partitions, ReplicationFactor = replication, Configs = configs }]);
    return prefix + name;
}

int PartitionsOf(string topic) => admin.GetMetadata(topic, deadline).Topics[0].Partitions.Count;

async Task<string> ConfigAsync(ConfigResource resource, string name) =>
    (await admin.DescribeConfigsAsync([resource]))[0].Entries[name].Value;

IConsumer<string, string> Consumer(string group, PartitionAssignmentStrategy strategy = PartitionAssignmentStrategy.Range, IsolationLevel isolation = IsolationLevel.ReadUncommitted) =>
    new ConsumerBuilder<string, string>(new ConsumerConfig(Connect())
    {
        GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false,
        PartitionAssignmentStrategy = strategy, SessionTimeoutMs = 10_000, HeartbeatIntervalMs = 500, CheckCrcs = true, IsolationLevel = isolation,
    }).Build();

async Task ProduceAsync(string topic, CompressionType codec, int records, Func<int, int> partition, long? firstTimestamp = null)
{
    using var producer = new ProducerBuilder<string, string>(new ProducerConfig(Connect())
    {
        CompressionType = codec, EnableIdempotence = true, LingerMs = 20,
    }).Build();
    var sent = Enumerable.Range(0, records).Select(i => producer.ProduceAsync(new TopicPartition(topic, partition(i)), new Message<string, string>
    {
        Key = Key(i), Value = Value(i), Headers = [new Header("index", Encoding.UTF8.GetBytes(i.ToString()))],
        Timestamp = firstTimestamp is { } first ? new Timestamp(first + i * 1000L, TimestampType.CreateTime) : Timestamp.Default,
    })).ToList();
    foreach (var delivery in await Task.WhenAll(sent))
    {
        Equal(delivery.Status, PersistenceStatus.Persisted, "delivery");
    }
}

// A node of a cluster may hear of a new topic a moment after another one has created it; the consumer reports that and goes on.
static ConsumeResult<string, string>? Poll(IConsumer<string, string> consumer, int milliseconds)
{
    try
    {
        return consumer.Consume(milliseconds);
    }
    catch (ConsumeException error) when (error.Error.Code == ErrorCode.UnknownTopicOrPart)
    {
        return null;
    }
}

List<ConsumeResult<string, string>> Read(IConsumer<string, string> reader, int records)
{
    List<ConsumeResult<string, string>> got = [];
    Await(() => got.Count >= records, $"{records} records", () =>
    {
        if (Poll(reader, 500) is { } record)
        {
            got.Add(record);
        }
    });
    return got;
}

void Await(Func<bool> condition, string what, Action? step = null)
{
    var clock = Stopwatch.StartNew();
    while (!condition())
    {
        if (clock.Elapsed > deadline)
        {
            throw new InvalidOperationException($"not within {deadline.TotalSeconds} s: {what}");
        }
        step?.Invoke();
    }
}

static void Equal<T>(T actual, T expected, string what)
{
    if (!EqualityComparer<T>.Default.Equals(actual, expected))
    {
        throw new InvalidOperationException($"{what}: expected {Cut(expected)}, got {Cut(actual)}");
    }

    static string Cut(T value) => value?.ToString() is { Length: > 300 } text ? text[..300] + "…" : $"{value}";
}
