namespace ClientSimulation;

/// <summary>A consume-transform-produce loop whose workers come and go. The output must have each input record exactly once.</summary>
internal sealed class TransformWorkload(SimulatedCluster cluster) : Workload
{
    private readonly TopicHistory input = new(cluster, "input");
    private readonly TopicHistory output = new(cluster, "output");
    private readonly Dice dice = cluster.DiceOf("transform");
    private readonly GroupChoice group = GroupChoice.Pick("transform", cluster.DiceOf("transform/group"));
    private readonly Queue<(ConsumerApp App, TransactionRunner Runner)> workers = [];

    private RecordingProducer Producer => field ??= new(cluster, cluster.NewHost("input-producer"));

    private TopicReaders Consumer => field ??= new(cluster, output, readCommitted: true);

    public override async Task StartAsync()
    {
        await Task.WhenAll(input.CreateAsync(), output.CreateAsync());
        await Task.WhenAll(Consumer.AddAsync(), AddWorkerAsync());
    }

    public override Task WorkAsync() => Task.WhenAll(Producer.SendRoundAsync(input), RebalanceAsync());

    public override IEnumerable<string> Outstanding() => Consumer.Missing(input.Promised);

    public override Task StopAsync() => Task.WhenAll([Producer.CloseAsync(), Consumer.StopAsync(), .. workers.Select(StopWorkerAsync)]);

    public override async Task VerifyAsync()
    {
        var inputs = (await input.VerifyAsync()).ToLookup(record => record.Partition.Partition, record => record.KeyText);
        var outputs = await output.ReadLogAsync();
        Consumer.Verify(outputs);
        foreach (var partition in outputs.GroupBy(record => record.Partition.Partition))
        {
            foreach (var (record, expected) in partition.Zip(inputs[partition.Key].Append("nothing")))
            {
                cluster.Report.Check(
                    record.KeyText == expected, "exactly once", $"{record.Partition}@{record.Offset} is {record.KeyText}, not {expected}");
            }
        }
    }

    private static async Task StopWorkerAsync((ConsumerApp App, TransactionRunner Runner) worker)
    {
        await worker.App.StopAsync();
        await worker.Runner.CloseAsync();
    }

    private async Task RebalanceAsync()
    {
        await cluster.Loop.DelayAsync(dice.Next(2000));
        await (workers.Count > 1 ? StopWorkerAsync(workers.Dequeue()) : AddWorkerAsync());
    }

    private async Task AddWorkerAsync()
    {
        var host = cluster.NewHost("worker");
        var consumer = host.Consumer(group, readCommitted: true, autoCommit: false);
        var counter = new AssignmentCounter(cluster.Report, host.Name);
        var runner = new TransactionRunner(cluster, $"txn-{host.Name}");
        await consumer.SubscribeAsync([input.Name], counter);
        workers.Enqueue((new ConsumerApp(cluster, host, consumer, HandleAsync), runner));

        async Task HandleAsync(ConsumeResult first)
        {
            var member = consumer.GroupMetadata;
            List<ConsumeResult> batch = [first];
            while (batch.Count < 10 && await consumer.ConsumeAsync(TimeSpan.Zero) is { } next)
            {
                batch.Add(next);
            }

            if (await runner.RunAsync(producer => TransformAsync(producer.Client, batch, member)) != TransactionOutcome.Committed)
            {
                while (!await TryRewindAsync(consumer, counter))
                {
                    await cluster.Loop.DelayAsync(100);
                }
            }
        }
    }

    private async Task<bool> TransformAsync(KafkaProducer producer, List<ConsumeResult> batch, ConsumerGroupMetadata member)
    {
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata>();
        foreach (var record in batch)
        {
            await producer.EnqueueAsync(new ProducerRecord(output.Name, record.Key, record.Value, record.Partition.Partition));
            offsets[record.Partition] = new OffsetAndMetadata(record.Offset + 1, record.LeaderEpoch);
        }

        // The delays let a rebalance complete at each stage of the transaction.
        await cluster.ProcessAsync(dice, 8000);
        await producer.SendOffsetsToTransactionAsync(offsets, member);
        await cluster.ProcessAsync(dice, 8000);
        return dice.Chance(0.9);
    }

    /// <summary>Seeks to the committed offsets. Fails if a rebalance may have made them stale.</summary>
    private static async Task<bool> TryRewindAsync(KafkaConsumer consumer, AssignmentCounter counter)
    {
        try
        {
            var (changes, partitions) = (counter.Changes, consumer.Assignment);
            var committed = await consumer.CommittedAsync(partitions);
            foreach (var partition in partitions)
            {
                consumer.Seek(partition, committed.GetValueOrDefault(partition).Offset);
            }

            return changes == counter.Changes;
        }
        catch (KafkaException)
        {
            return false;
        }
    }
}
