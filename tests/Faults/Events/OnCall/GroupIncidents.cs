using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>Ordinary faults of consumer groups, and a healthy cluster that resembles them. Each group has a topic of its name.</summary>
internal static class GroupIncidents
{
    [Event("consumers-stop")]
    public static Task StopConsumersAsync(Run run, WatchedCluster cluster) =>
        new Incident("a group's consumers have stopped", "GroupStalled", "^group billing has no members", "^Start its consumers")
            .RunAsync(run, () => CreateBacklogAsync(cluster, "billing"), _ => ReadAllAsync(cluster, "billing"));

    [Event("consumer-is-stuck")]
    public static async Task StickAsync(Run run, WatchedCluster cluster)
    {
        await using var consumer = CreateConsumer(cluster, "emails", isCommitting: false);
        await new Incident("a consumer is stuck on a record", "GroupStalled", "^group emails .*no progress.* offset 1 ", "consumer reader")
            .RunAsync(run, async () =>
            {
                await CreateBacklogAsync(cluster, "emails");
                await consumer.SubscribeAsync("emails");
                await consumer.ConsumeAsync(run.Timeout);
            }, async _ =>
            {
                await consumer.CloseAsync();
                await ReadAllAsync(cluster, "emails");
            });
    }

    [Event("consumer-is-slow")]
    public static Task SlowDownAsync(Run run, WatchedCluster cluster) => OverloadAsync(
        run, cluster, "clicks", static number => number % 3,
        new("a consumer is too slow", "GroupStalled", "^group clicks reads more slowly than records arrive", "^Add consumers or speed"));

    [Event("partition-is-hot")]
    public static Task SkewAsync(Run run, WatchedCluster cluster) => OverloadAsync(
        run, cluster, "votes", static number => number % 50 < 48 ? 0 : 1 + (number % 2),
        new("one partition gets most records", "GroupStalled", "^group votes .*hot partition votes-0", "Speed up consumer reader"));

    [Event("consumer-keeps-crashing")]
    public static Task CrashRepeatedlyAsync(Run run, WatchedCluster cluster)
    {
        var (isFixed, loop) = (false, Task.CompletedTask);
        return new Incident("a consumer keeps restarting", "GroupStalled", "^group parcels is in a rebalance loop", "consumers that crash")
            .RunAsync(run, async () =>
            {
                await CreateBacklogAsync(cluster, "parcels");
                loop = Task.Run(async () =>
                {
                    while (!Volatile.Read(ref isFixed))
                    {
                        await using var consumer = CreateConsumer(cluster, "parcels", isCommitting: false);
                        await consumer.SubscribeAsync("parcels");
                        await Task.WhenAll(consumer.ConsumeAsync(run.Timeout).AsTask(), Task.Delay(2_000));
                    }
                });
            }, async _ =>
            {
                Volatile.Write(ref isFixed, true);
                await loop;
                await ReadAllAsync(cluster, "parcels");
            });
    }

    [Event("transaction-stays-open")]
    public static async Task OpenTransactionAsync(Run run, WatchedCluster cluster)
    {
        using var stop = new CancellationTokenSource();
        await using var producer = CreateTransactional(cluster, "till");
        var reading = Task.CompletedTask;
        await new Incident("a transaction stays open", "TransactionsHoldReadersBack", "open transaction of .*till", "commit")
            .RunAsync(run, async () =>
            {
                await CreateBacklogAsync(cluster, "ledger");
                reading = FollowAsync(cluster, "ledger", stop.Token);
                await producer.InitTransactionsAsync();
                producer.BeginTransaction();
                await producer.ProduceAsync(new ProducerRecord("ledger", null, "pending"));
            }, async _ =>
            {
                run.Report.Add("the transaction is one finding", Incident.RunDoctor(run).Count == 1, "");
                await producer.CommitTransactionAsync();
            });
        await stop.CancelAsync();
        await reading;
    }

    [Event("retention-approaches")]
    public static Task ApproachRetentionAsync(Run run, WatchedCluster cluster) =>
        new Incident("retention is about to overtake a group", "GroupNearRetention", "^retention can delete .*group reports", "^Raise")
            .RunAsync(run, () => CreateBacklogAsync(cluster, "reports", TimeSpan.FromDays(6.5)), _ =>
            {
                cluster.Command("configs", "alter", "-t", "reports", "--add-config", "retention.ms=2592000000");
                return ReadAllAsync(cluster, "reports");
            });

    [Event("unread-records-are-deleted")]
    public static Task DeleteUnreadAsync(Run run, WatchedCluster cluster) =>
        new Incident("unread records are deleted", "GroupMissedRecords", "^9 records .* deleted before group audits", "reset-offsets")
            .RunAsync(run, async () =>
            {
                await CreateBacklogAsync(cluster, "audits");
                await using var admin = cluster.Nodes.CreateAdmin();
                await admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("audits", 0)] = 10 });
            }, advice => Task.Run(() => ClientIncidents.Follow(cluster, advice)));

    /// <summary>Commits and aborts transactions in a compacted topic that a group follows, next to groups that have read all.</summary>
    [Event("stay-healthy")]
    public static Task StayHealthyAsync(Run run, WatchedCluster cluster, double minutes) => run.Steps.AwaitAsync("stay healthy", async () =>
    {
        using var stop = new CancellationTokenSource();
        await cluster.Client.CreateTopicAsync(
            "balances", new() { ["cleanup.policy"] = "compact", ["segment.ms"] = "10000", ["min.cleanable.dirty.ratio"] = "0.01" }, 3);
        await using var producer = CreateTransactional(cluster, "bank");
        await producer.InitTransactionsAsync();
        foreach (var idle in (string[])["finished", "waiting"])
        {
            await cluster.Client.CreateTopicAsync(idle);
            await WriteAsync(idle, commits: true);
            await ReadAllAsync(cluster, idle, count: 1);
            await WriteAsync(idle, commits: false);
        }

        var reading = Task.WhenAll(FollowAsync(cluster, "balances", stop.Token), FollowAsync(cluster, "waiting", stop.Token));
        var (complaints, checks) = (new HashSet<string>(), 0);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalMinutes < minutes; checks++)
        {
            for (var number = 0; number < 20; number++)
            {
                await Task.WhenAll(WriteAsync("balances", commits: number % 4 != 0), Task.Delay(1_000));
                complaints.UnionWith(Prometheus.ListFiring());
            }

            complaints.UnionWith(Incident.RunDoctor(run).Select(static finding => finding.What));
        }

        await stop.CancelAsync();
        await reading;
        run.Report.Add("there is no finding and no alert", complaints.Count == 0, $"in {checks} checks {string.Join(" | ", complaints)}");

        async Task WriteAsync(string topic, bool commits)
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new ProducerRecord(topic, $"account-{run.Random.Next(10)}", "100"));
            await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }
    });

    /// <summary>Writes 50 old records a second. Until the repair, the group finishes 5 a second in each partition.</summary>
    private static async Task OverloadAsync(Run run, WatchedCluster cluster, string name, Func<int, int> partitionOf, Incident incident)
    {
        var (isFixed, writing, reading) = (false, Task.CompletedTask, Task.CompletedTask);
        using var stop = new CancellationTokenSource();
        await incident.RunAsync(run, async () =>
        {
            await cluster.Client.CreateTopicAsync(name, partitions: 3);
            writing = Task.Run(WriteAsync);
            reading = Task.Run(ReadAsync);
        }, _ =>
        {
            Volatile.Write(ref isFixed, true);
            return writing;
        });
        await stop.CancelAsync();
        await reading;

        async Task WriteAsync()
        {
            await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Nodes.Bootstrap });
            for (var number = 0; !Volatile.Read(ref isFixed); number++)
            {
                var timestamp = DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeMilliseconds();
                var record = new ProducerRecord(name, null, $"{number}") { Partition = partitionOf(number), TimestampMs = timestamp };
                await Task.WhenAll(producer.ProduceAsync(record), Task.Delay(20));
            }
        }

        async Task ReadAsync()
        {
            await using var consumer = CreateConsumer(cluster, name, isCommitting: false);
            await consumer.SubscribeAsync(name);
            var (received, finished) = (new long[3], new long[3]);
            while (!stop.IsCancellationRequested)
            {
                for (var clock = Stopwatch.StartNew(); clock.ElapsedMilliseconds < 1_000;)
                {
                    if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(100), CancellationToken.None) is { } record)
                    {
                        received[record.Partition.Partition] = record.Offset + 1;
                    }
                }

                finished = [.. received.Zip(finished, (end, done) => Volatile.Read(ref isFixed) ? end : Math.Min(end, done + 5))];
                if (received.Any(static end => end > 0))
                {
                    await consumer.CommitAsync(finished.Index()
                        .ToDictionary(one => new TopicPartition(name, one.Index), static one => new OffsetAndMetadata(one.Item)));
                }
            }
        }
    }

    /// <summary>Writes ten records, of which the group has read one.</summary>
    private static async Task CreateBacklogAsync(WatchedCluster cluster, string name, TimeSpan age = default)
    {
        await cluster.Client.CreateTopicAsync(name);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.Nodes.Bootstrap });
        for (var number = 0; number < 10; number++)
        {
            var timestamp = (DateTimeOffset.UtcNow - age).ToUnixTimeMilliseconds();
            await producer.ProduceAsync(new ProducerRecord(name, null, $"{number}") with { TimestampMs = timestamp });
        }

        await using var admin = cluster.Nodes.CreateAdmin();
        await admin.AlterGroupOffsetsAsync(name, new Dictionary<TopicPartition, OffsetAndMetadata> { [new(name, 0)] = new(1) });
    }

    private static async Task ReadAllAsync(WatchedCluster cluster, string name, int count = 9)
    {
        await using var consumer = CreateConsumer(cluster, name, isCommitting: true);
        using var timeout = new CancellationTokenSource(Nodes.Limit);
        await consumer.SubscribeAsync(name);
        for (var number = 0; number < count; number++)
        {
            await consumer.ConsumeAsync(timeout.Token);
        }

        await consumer.CommitAsync();
    }

    private static async Task FollowAsync(WatchedCluster cluster, string name, CancellationToken stop)
    {
        await using var consumer = CreateConsumer(cluster, name, isCommitting: true);
        await consumer.SubscribeAsync(name);
        while (!stop.IsCancellationRequested)
        {
            await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(500), CancellationToken.None);
        }
    }

    private static KafkaConsumer CreateConsumer(WatchedCluster cluster, string group, bool isCommitting) => new(new ConsumerOptions
    {
        BootstrapServers = cluster.Nodes.Bootstrap,
        ClientId = "reader",
        GroupId = group,
        ReadCommitted = true,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        EnableAutoCommit = isCommitting,
    });

    private static KafkaProducer CreateTransactional(WatchedCluster cluster, string id) =>
        new(new ProducerOptions { BootstrapServers = cluster.Nodes.Bootstrap, TransactionalId = id, TransactionTimeoutMs = 600_000 });
}
