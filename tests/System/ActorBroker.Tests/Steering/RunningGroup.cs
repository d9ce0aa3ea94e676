using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;
using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Lag;

namespace ActorBroker.Tests.Steering;

/// <summary>The group <c>billing</c>, whose consumers process the two partitions of <c>orders</c> and fail on the value "poison".</summary>
internal sealed class RunningGroup(TestKafka kafka, string style, string? user) : IAsyncDisposable
{
    public const string Name = "billing";

    private readonly CancellationTokenSource stop = new();
    private readonly List<Task> members = [];
    private readonly ConcurrentQueue<ConsumeResult> processed = [];

    public TestKafka Kafka => kafka;

    /// <summary>Gets or sets a task that the consumers await before they give up a partition.</summary>
    public Task Revocation { get; set; } = Task.CompletedTask;

    /// <summary>Gets or sets the number of records after which a consumer commits.</summary>
    public int CommitEvery { get; set; } = 1;

    public static async Task<RunningGroup> StartAsync(
        string style = "range", Action<TestKafkaOptions>? configure = null, string? user = null)
    {
        var group = new RunningGroup(
            await TestKafka.StartAsync(options =>
            {
                options.Topic("orders", 2).Topic("dlq.orders")
                    .Config("group.consumer.min.heartbeat.interval.ms", "50").Config("group.consumer.heartbeat.interval.ms", "100");
                configure?.Invoke(options);
            }),
            style, user);
        group.AddMember();
        await Eventually.Holds(async () => (await group.Kafka.Admin.DescribeGroupsAsync([Name]))[0].Members is [{ Assignment.Count: 2 }]);
        return group;
    }

    public void AddMember() => members.Add(ConsumeAsync(members.Count));

    public long[] OffsetsOf(int partition) =>
        [.. processed.Where(record => record.Partition.Partition == partition).Select(static record => record.Offset)];

    public async Task ProduceAsync(int partition, params string[] values)
    {
        await using var producer = kafka.Producer(user: user);
        foreach (var value in values)
        {
            await producer.ProduceAsync(new ProducerRecord("orders", "key", value) { Partition = partition });
        }
    }

    public Task AwaitCommittedAsync(int partition, long offset) => Eventually.Holds(async () =>
        (await kafka.Admin.ListGroupOffsetsAsync(Name)).Any(one => one.Partition.Partition == partition && one.Offset == offset));

    public Task<CommandRun> RunAsync(string line) => kafka.RunAsync(line.Split(' '));

    public async Task<string> OkAsync(string line)
    {
        var run = await RunAsync(line);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out;
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        var ended = Task.WhenAll(members);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await kafka.DisposeAsync();
        stop.Dispose();
        Assert.Null(ended.Exception);
    }

    private async Task ConsumeAsync(int index)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            Security = kafka.SecurityOf(user),
            GroupId = Name,
            GroupInstanceId = style.EndsWith("static", StringComparison.Ordinal) ? $"instance-{index}" : null,
            GroupProtocol = style.StartsWith("consumer", StringComparison.Ordinal) ? GroupProtocol.Consumer : GroupProtocol.Classic,
            Assignors = [style.StartsWith("cooperative", StringComparison.Ordinal)
                ? PartitionAssignor.CooperativeSticky
                : PartitionAssignor.Range],
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
            HeartbeatIntervalMs = 100,
        });
        var listener = new Committer(this, consumer);
        await consumer.SubscribeAsync(["orders"], listener);
        while (true)
        {
            var record = await consumer.ConsumeAsync(stop.Token);
            if (record.ValueText == "poison")
            {
                consumer.Seek(record.Partition, record.Offset);
                await listener.CommitAsync();
                await Task.Delay(20, stop.Token);
                continue;
            }

            processed.Enqueue(record);
            if ((record.Offset + 1) % CommitEvery == 0)
            {
                listener.Pending[record.Partition] = new(record.Offset + 1);
                await listener.CommitAsync();
            }
        }
    }

    /// <summary>Repeats a commit that a rebalance has rejected, at the latest when the partition is revoked.</summary>
    private sealed class Committer(RunningGroup group, KafkaConsumer consumer) : IRebalanceListener
    {
        public ConcurrentDictionary<TopicPartition, OffsetAndMetadata> Pending { get; } = [];

        public async Task CommitAsync()
        {
            try
            {
                await (Pending.IsEmpty ? Task.CompletedTask : consumer.CommitAsync(Pending.ToDictionary()));
                Pending.Clear();
            }
            catch (KafkaException)
            {
                // It stays pending.
            }
        }

        public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => CommitAsync();

        public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;

        public async Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
        {
            await group.Revocation;
            await CommitAsync();
        }
    }
}
