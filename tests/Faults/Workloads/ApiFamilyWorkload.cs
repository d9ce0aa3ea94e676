using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Clients with default settings that use one family of APIs, and must never pause for longer than a limit. There is a client for each
/// partition or coordinator, so that progress on healthy nodes cannot hide a stall on another node. A lane is a client.
/// </summary>
internal abstract class ApiFamilyWorkload(ProcessCluster cluster, string name, TimeSpan maxPause) : Workload(name)
{
    /// <summary>The topic with default settings, in particular <c>min.insync.replicas=1</c>.</summary>
    protected const string DefaultTopic = "produce";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public override string? Summary => $"longest pauses, s: {string.Join(", ", FindPauses().Select(static pause => $"{pause}"))}";

    protected override Promise Promise => new() { StoresOnce = true, HasReceivers = false };

    protected ProcessCluster Cluster => cluster;

    protected string Bootstrap => cluster.Nodes.Bootstrap;

    /// <param name="maxPauseSeconds">The default suits a busy machine, but is below the 30 s that a request to a dead node waits.</param>
    [Workloads("api-families")]
    public static Workload[] Create(ProcessCluster cluster, int maxPauseSeconds = 20)
    {
        var limit = TimeSpan.FromSeconds(maxPauseSeconds);
        return
        [
            new Writer(cluster, DefaultTopic, limit), new Writer(cluster, "produce-min-isr", limit, minIsr: 2),
            new TransactionalWriter(cluster, limit), new Fetcher(cluster, limit), new GroupMember(cluster, limit, GroupProtocol.Classic),
            new GroupMember(cluster, limit, GroupProtocol.Consumer), new ShareMember(cluster, limit), new Administrator(cluster, limit),
        ];
    }

    public override IEnumerable<int> LanesOf(IReadOnlyList<int> available) => Enumerable.Range(0, cluster.Nodes.Count);

    public override Task CreateAsync() => Task.CompletedTask;

    public override Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(LanesOf([]).Select(lane => SuperviseAsync($"client {lane}", () => RunClientAsync(lane, stop), Interval, stop)));

    public override Task CheckAsync(bool isFinal) => FindPauses().Find(pause => pause.Length > maxPause) is { } pause
        ? throw new TimeoutException($"a client paused for longer than {maxPause.TotalSeconds} s: {pause}")
        : Task.CompletedTask;

    protected abstract Task RunClientAsync(int lane, CancellationToken stop);

    /// <param name="operation">Gets the message's id, and returns the offset at which it is stored, if it is.</param>
    protected async Task RepeatAsync(int lane, Func<string, Task<long?>> operation, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var id = History.Send(lane);
            History.Acknowledge(id, await operation(id));
        }
    }

    /// <summary>Returns the longest time between two successes of a client, for each event in which such a time ended.</summary>
    private List<Pause> FindPauses()
    {
        List<Pause> pauses = [];
        Dictionary<string, int> lanes = [];
        Dictionary<int, DateTime> successes = [];
        var longest = TimeSpan.Zero;
        foreach (var entry in History.Entries)
        {
            if (entry.Kind == EntryKind.Sent)
            {
                lanes[entry.Id] = entry.Lane;
            }
            else if (entry.Kind == EntryKind.Acknowledged)
            {
                var pause = entry.Time - successes.GetValueOrDefault(lanes[entry.Id], entry.Time);
                longest = pause > longest ? pause : longest;
                successes[lanes[entry.Id]] = entry.Time;
            }
            else if (entry.Kind == EntryKind.Event && entry.Id != "elect")
            {
                pauses.Add(new(entry.Id, longest));
                longest = TimeSpan.Zero;
            }
        }

        return pauses;
    }

    private sealed record Pause(string Event, TimeSpan Length)
    {
        public override string ToString() => $"{Event} {Length.TotalSeconds:0.0}";
    }

    private class Writer(ProcessCluster cluster, string name, TimeSpan limit, int minIsr = 0) : ApiFamilyWorkload(cluster, name, limit)
    {
        public override async Task CreateAsync()
        {
            Dictionary<string, string?> configs = minIsr == 0 ? [] : new() { ["min.insync.replicas"] = $"{minIsr}" };
            await using var admin = Cluster.Nodes.CreateAdmin();
            (await admin.CreateTopicsAsync([new NewTopic(Name, Cluster.Nodes.Count, 3) { Configs = configs }]))[0].ThrowIfFailed();
        }

        public override async Task<IEnumerable<(string Id, long? Offset)>?> ReadStoredAsync() =>
            (await Cluster.Client.ConsumeAsync(Name, OnAudited, awaitsMarkers: true))
                .Select(static record => (record.KeyText!, (long?)record.Offset));

        protected override async Task RunClientAsync(int lane, CancellationToken stop)
        {
            await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Bootstrap });
            await RepeatAsync(lane, async id => (await producer.ProduceAsync(RecordOf(lane, id), stop)).Offset, stop);
        }

        protected ProducerRecord RecordOf(int partition, string id) => new(Name, id, new string('x', 1000)) { Partition = partition };
    }

    /// <summary>Ids that differ by one in their last character have consecutive coordinator partitions, as do those of groups.</summary>
    private sealed class TransactionalWriter(ProcessCluster cluster, TimeSpan limit) : Writer(cluster, "transactions", limit, minIsr: 2)
    {
        protected override async Task RunClientAsync(int lane, CancellationToken stop)
        {
            await using var producer = new KafkaProducer(
                new ProducerOptions { BootstrapServers = Bootstrap, TransactionalId = $"writer-{lane}" });
            await producer.InitTransactionsAsync(stop);
            using var timer = new PeriodicTimer(Interval);
            while (await timer.WaitForNextTickAsync(stop))
            {
                producer.BeginTransaction();
                string[] ids = [.. LanesOf([]).Select(_ => History.Send(lane))];
                var stored = await Task.WhenAll(ids.Select((id, partition) => producer.ProduceAsync(RecordOf(partition, id), stop)));
                await producer.CommitTransactionAsync(stop);
                foreach (var (id, metadata) in ids.Zip(stored))
                {
                    History.Acknowledge(id, metadata.Offset);
                }
            }
        }
    }

    private sealed class Fetcher(ProcessCluster cluster, TimeSpan limit) : ApiFamilyWorkload(cluster, "fetch", limit)
    {
        protected override async Task RunClientAsync(int lane, CancellationToken stop)
        {
            await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = Bootstrap });
            consumer.Assign([new TopicPartition(DefaultTopic, lane)]);
            await foreach (var _ in consumer.ConsumeAllAsync(stop))
            {
                History.Acknowledge(History.Send(lane));
            }
        }
    }

    private sealed class GroupMember(ProcessCluster cluster, TimeSpan limit, GroupProtocol protocol)
        : ApiFamilyWorkload(cluster, $"{protocol}-group".ToLowerInvariant(), limit)
    {
        protected override async Task RunClientAsync(int lane, CancellationToken stop)
        {
            await using var consumer = new KafkaConsumer(
                new ConsumerOptions { BootstrapServers = Bootstrap, GroupId = $"{Name}-{lane}", GroupProtocol = protocol });
            await consumer.SubscribeAsync(DefaultTopic);
            await RepeatAsync(lane, async _ =>
            {
                await consumer.ConsumeAsync(stop);
                await consumer.CommitAsync(stop);
                return null;
            }, stop);
        }
    }

    private sealed class ShareMember(ProcessCluster cluster, TimeSpan limit) : ApiFamilyWorkload(cluster, "share-group", limit)
    {
        protected override async Task RunClientAsync(int lane, CancellationToken stop)
        {
            await using var consumer = new KafkaShareConsumer(new ShareConsumerOptions
            {
                BootstrapServers = Bootstrap,
                GroupId = $"{Name}-{lane}",
                AcknowledgementMode = ShareAcknowledgementMode.Explicit,
            });
            await consumer.SubscribeAsync(DefaultTopic);
            await foreach (var record in consumer.ConsumeAllAsync(stop))
            {
                // With a round trip for each record, the client would fall behind on a busy machine, and measure its backlog.
                _ = AcceptAsync(record);
            }

            // An acknowledgement fails when the leader changes, and its record is delivered again.
            async Task AcceptAsync(ConsumeResult record)
            {
                var id = record.Partition.Partition == lane ? History.Send(lane) : null;
                await consumer.AcknowledgeAsync(record, AcknowledgeType.Accept, stop);
                if (id is not null)
                {
                    History.Acknowledge(id);
                }
            }
        }
    }

    private sealed class Administrator(ProcessCluster cluster, TimeSpan limit) : ApiFamilyWorkload(cluster, "admin", limit)
    {
        protected override async Task RunClientAsync(int lane, CancellationToken stop)
        {
            await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = $"{Bootstrap.Split(',')[lane]},{Bootstrap}" });
            string? topic = null;
            await RepeatAsync(lane, async id =>
            {
                if (topic is null)
                {
                    topic = $"temporary-{id}";
                    (await admin.CreateTopicsAsync([new NewTopic(topic, 1, 2)], cancellation: stop))[0].ThrowIfFailed();
                }
                else
                {
                    (await admin.DeleteTopicsAsync([topic], stop))[0].ThrowIfFailed();
                    topic = null;
                }

                return null;
            }, stop);
        }
    }
}
