using ActorBroker.Testing;
using Confluent.Kafka;

/// <summary>What frameworks rest on: transactions and groups of Confluent.Kafka.</summary>
internal static class Transfers
{
    private const string Input = "transfers";
    private const string Output = "bookings";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(45);

    /// <summary>Each record is carried from one topic to another together with its offset; every third transaction is aborted and done again.</summary>
    public static async Task TransactionsAsync()
    {
        const int count = 9;
        await using var kafka = await TestKafka.StartAsync(o => o.Topic(Input).Topic(Output));
        await FillAsync(kafka, count);
        using var consumer = Consumer(kafka, new ConsumerConfig { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Subscribe(Input);
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = kafka.BootstrapServers, TransactionalId = "clerk", LingerMs = 0 }).Build();
        producer.InitTransactions(Deadline);
        for (var i = 0; i < count; i++)
        {
            var record = consumer.Consume(Deadline) ?? throw new TimeoutException($"record {i} of {count} did not come");
            for (var aborts = i % 3 == 2; ; aborts = false)
            {
                producer.BeginTransaction();
                await producer.ProduceAsync(Output, new Message<Null, string> { Value = record.Message.Value });
                producer.SendOffsetsToTransaction([new TopicPartitionOffset(record.TopicPartition, record.Offset + 1)], consumer.ConsumerGroupMetadata, Deadline);
                if (!aborts)
                {
                    producer.CommitTransaction(Deadline);
                    break;
                }

                producer.AbortTransaction(Deadline);
            }
        }

        consumer.Close();
        await kafka.ExpectGroupAsync("clerks", static group => group.Committed.Count == 1 && group.TotalLag == 0, Deadline);
        var (all, committed) = ((await kafka.RecordsAsync(Output)).Count, (await kafka.RecordsAsync(Output, committed: true)).Select(static record => record.ValueText));
        if (all != count + (count / 3) || !committed.SequenceEqual(Enumerable.Range(0, count).Select(Checks.Value)))
        {
            throw new InvalidOperationException($"{all} records, committed are {string.Join(", ", committed)}");
        }
    }

    /// <summary>Two members share a topic, by the protocol of groups before KIP-848 and by that one; when one goes, the other has all of it.</summary>
    public static async Task GroupsAsync()
    {
        foreach (var protocol in Enum.GetValues<GroupProtocol>())
        {
            await using var kafka = await TestKafka.StartAsync(o => o.Topic(Input, 4).Config("group.consumer.heartbeat.interval.ms", "200").Config("group.consumer.min.heartbeat.interval.ms", "200"));
            var config = protocol == GroupProtocol.Classic ? new ConsumerConfig { GroupProtocol = protocol, HeartbeatIntervalMs = 200 } : new ConsumerConfig { GroupProtocol = protocol };
            using var stays = Consumer(kafka, config);
            stays.Subscribe(Input);
            using (var leaves = Consumer(kafka, config))
            {
                leaves.Subscribe(Input);
                Until(() => (stays.Assignment.Count, leaves.Assignment.Count) == (2, 2), $"two members with two partitions each by the {protocol} protocol", stays, leaves);
                leaves.Close();
            }

            Until(() => stays.Assignment.Count == 4, $"all partitions for the member that stays by the {protocol} protocol", stays);
            await kafka.ExpectGroupAsync("clerks", static group => group.Members.Count == 1, Deadline);
            stays.Close();
        }
    }

    private static async Task FillAsync(TestKafka kafka, int count)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = kafka.BootstrapServers, LingerMs = 0 }).Build();
        await Task.WhenAll(Enumerable.Range(0, count).Select(i => producer.ProduceAsync(Input, new Message<Null, string> { Value = Checks.Value(i) })));
    }

    private static IConsumer<Ignore, string> Consumer(TestKafka kafka, ConsumerConfig config) => new ConsumerBuilder<Ignore, string>(
        new ConsumerConfig(new Dictionary<string, string>(config)) { BootstrapServers = kafka.BootstrapServers, GroupId = "clerks", AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false }).Build();

    private static void Until(Func<bool> condition, string what, params IConsumer<Ignore, string>[] polled)
    {
        var limit = DateTime.UtcNow + Deadline;
        while (!condition())
        {
            if (DateTime.UtcNow > limit)
            {
                throw new TimeoutException($"not within {Deadline.TotalSeconds} s: {what}");
            }

            foreach (var consumer in polled)
            {
                consumer.Consume(20);
            }
        }
    }
}
