using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Faults.Progress;

/// <summary>
/// Clients with default settings that use every API family. Each family has a client for every partition or coordinator,
/// so that progress on healthy nodes cannot hide a stall on another node.
/// </summary>
internal sealed class ProgressLoad(string bootstrap, int partitions) : IDisposable
{
    /// <summary>The topic with default settings, in particular <c>min.insync.replicas=1</c>.</summary>
    private const string DefaultTopic = "defaults";

    private const string StrictTopic = "strict";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly CancellationTokenSource stopping = new();
    private readonly List<Task> clients = [];
    private readonly List<ProgressMeter> meters = [];

    public IReadOnlyList<ProgressMeter> Meters => meters;

    public AcknowledgedRecords Acknowledged { get; } = new();

    private CancellationToken Stop => stopping.Token;

    public async Task StartAsync()
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = bootstrap });
        var strict = new Dictionary<string, string?> { ["min.insync.replicas"] = "2" };
        foreach (var created in await admin.CreateTopicsAsync(
            [new NewTopic(DefaultTopic, partitions, 3), new NewTopic(StrictTopic, partitions, 3) { Configs = strict }]))
        {
            created.ThrowIfFailed();
        }

        // Ids that differ by one in their last character belong to consecutive coordinator partitions.
        foreach (var i in Enumerable.Range(0, partitions))
        {
            Run("produce", new TopicPartition(DefaultTopic, i), ProduceAsync);
            Run("produce", new TopicPartition(StrictTopic, i), ProduceAsync);
            Run("fetch", new TopicPartition(DefaultTopic, i), FetchAsync);
            Run("groups", $"classic-{i}", (group, meter) => CommitAsync(group, GroupProtocol.Classic, meter));
            Run("groups", $"consumer-{i}", (group, meter) => CommitAsync(group, GroupProtocol.Consumer, meter));
            Run("transactions", $"writer-{i}", TransactAsync);
            Run("share", i, ShareAsync);
            Run("admin", bootstrap.Split(',')[i], AdministerAsync);
        }
    }

    public void Dispose()
    {
        stopping.Cancel();
        Task.WaitAll([.. clients], TimeSpan.FromSeconds(10));
    }

    /// <summary>Runs a client, and replaces it after an error, as an application would.</summary>
    private void Run<T>(string family, T subject, Func<T, ProgressMeter, Task> client)
    {
        var meter = new ProgressMeter(family, $"{subject}");
        meters.Add(meter);
        clients.Add(Task.Run(async () =>
        {
            while (!Stop.IsCancellationRequested)
            {
                try
                {
                    await client(subject, meter);
                }
                catch (Exception error)
                {
                    meter.LastError = error.Message;
                    await Task.Delay(Interval, CancellationToken.None);
                }
            }
        }));
    }

    private async Task RepeatAsync(ProgressMeter meter, Func<Task> operation)
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(Stop))
        {
            await operation();
            meter.RecordSuccess();
        }
    }

    private async Task ProduceAsync(TopicPartition partition, ProgressMeter meter)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap });
        await RepeatAsync(meter, async () =>
        {
            var key = Guid.NewGuid().ToString();
            Acknowledged.Add(await producer.ProduceAsync(CreateRecord(partition, key), Stop), key);
        });
    }

    private async Task FetchAsync(TopicPartition partition, ProgressMeter meter)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = bootstrap });
        consumer.Assign([partition]);
        await foreach (var _ in consumer.ConsumeAllAsync(Stop))
        {
            meter.RecordSuccess();
        }
    }

    private async Task CommitAsync(string group, GroupProtocol protocol, ProgressMeter meter)
    {
        await using var consumer = new KafkaConsumer(
            new ConsumerOptions { BootstrapServers = bootstrap, GroupId = group, GroupProtocol = protocol });
        await consumer.SubscribeAsync(DefaultTopic);
        await RepeatAsync(meter, async () =>
        {
            await consumer.ConsumeAsync(Stop);
            await consumer.CommitAsync(Stop);
        });
    }

    private async Task TransactAsync(string id, ProgressMeter meter)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = bootstrap, TransactionalId = id });
        await producer.InitTransactionsAsync(Stop);
        await RepeatAsync(meter, async () =>
        {
            var key = Guid.NewGuid().ToString();
            producer.BeginTransaction();
            var stored = await Task.WhenAll(
                Enumerable.Range(0, partitions).Select(i => producer.ProduceAsync(CreateRecord(new(StrictTopic, i), key), Stop)));
            await producer.CommitTransactionAsync(Stop);
            Array.ForEach(stored, record => Acknowledged.Add(record, key));
        });
    }

    private async Task ShareAsync(int partition, ProgressMeter meter)
    {
        await using var consumer = new KafkaShareConsumer(new ShareConsumerOptions
        {
            BootstrapServers = bootstrap,
            GroupId = $"queue-{partition}",
            AcknowledgementMode = ShareAcknowledgementMode.Explicit,
        });
        await consumer.SubscribeAsync(DefaultTopic);
        await foreach (var record in consumer.ConsumeAllAsync(Stop))
        {
            // One round trip per record is slower than the producers on a busy machine, and the meter would then measure
            // the backlog of the other partitions.
            _ = AcceptAsync(record);
        }

        async Task AcceptAsync(ConsumeResult record)
        {
            try
            {
                await consumer.AcknowledgeAsync(record, AcknowledgeType.Accept, Stop);
                if (record.Partition.Partition == partition)
                {
                    meter.RecordSuccess();
                }
            }
            catch (KafkaException error)
            {
                meter.LastError = error.Message; // Acknowledgements fail when the leader changes, and the records are delivered again.
            }
        }
    }

    private async Task AdministerAsync(string firstBroker, ProgressMeter meter)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = $"{firstBroker},{bootstrap}" });
        string? topic = null;
        await RepeatAsync(meter, async () =>
        {
            if (topic is null)
            {
                topic = $"temporary-{Guid.NewGuid():N}";
                (await admin.CreateTopicsAsync([new NewTopic(topic, 1, 2)], cancellation: Stop))[0].ThrowIfFailed();
            }
            else
            {
                (await admin.DeleteTopicsAsync([topic], Stop))[0].ThrowIfFailed();
                topic = null;
            }
        });
    }

    private static ProducerRecord CreateRecord(TopicPartition partition, string key) =>
        new ProducerRecord(partition.Topic, key, new string('x', 1000)) with { Partition = partition.Partition };
}
