namespace ClientSimulation;

/// <summary>A producer whose calls and delivery reports go into the topics' histories.</summary>
internal sealed class RecordingProducer(SimulatedCluster cluster, ClientHost host, string? transactionalId = null, Acks acks = Acks.All)
{
    /// <summary>Just below <c>max.block.ms</c>, the shortest timeout after which a record may fail.</summary>
    private const int MinFailureMs = 55_000;

    private readonly Dice dice = cluster.DiceOf($"{host.Name}/records");
    private readonly List<SentRecord> unflushed = [];
    private bool hasLargeBatches;

    private enum SendStyle
    {
        Awaited,
        NotAwaited,
        Enqueued,
    }

    public KafkaProducer Client { get; } = host.Producer(transactionalId, acks);

    /// <summary>Gets the fraction of records that exceed a size limit. If it is not zero, some batches do too.</summary>
    public double OversizedRate { get; init; }

    /// <summary>Sends a few records in one style. Their delivery may still be pending on return.</summary>
    public async Task<List<SentRecord>> SendAsync(params TopicHistory[] topics)
    {
        var style = dice.Pick(Enum.GetValues<SendStyle>());
        var isLarge = OversizedRate > 0 && style != SendStyle.Awaited && dice.Chance(0.06);
        hasLargeBatches |= isLarge;
        List<SentRecord> records = [];
        for (var left = isLarge ? 30 : dice.Next(1, 7); left > 0; left--)
        {
            var bytes = dice.Chance(OversizedRate) ? (dice.Chance(0.1) ? 1_100_000 : 17_000) : isLarge ? 1500 : 10;
            var record = dice.Pick(topics).NewRecord(this, bytes);
            record.MayBeMissing = transactionalId is not null;
            records.Add(record);
            unflushed.Add(record);
            var sending = cluster.WatchAsync(host.Name, SendAsync(record, style));
            if (style != SendStyle.NotAwaited)
            {
                await sending;
            }
        }

        return records;
    }

    /// <summary>Sends records for about as long as a round's faults last, and flushes them.</summary>
    public async Task SendRoundAsync(TopicHistory topic)
    {
        for (var i = 0; i < 10; i++)
        {
            await cluster.Loop.DelayAsync(dice.Pick(0, 6, 20, 500, 1500));
            await SendAsync(topic);
        }

        await CheckFlushAsync(Client.FlushAsync());
    }

    public Task CloseAsync() => CheckFlushAsync(Client.DisposeAsync().AsTask());

    private async Task CheckFlushAsync(Task flush)
    {
        await flush;
        await cluster.Loop.DelayAsync(1); // Lets the continuations of completed deliveries run.
        var pending = unflushed.Find(record => record.Delivery is null);
        cluster.Report.Check(pending is null, "flush", $"{host.Name} flushed or closed while {pending?.Id} was pending");
        unflushed.Clear();
        hasLargeBatches = false;
    }

    private async Task SendAsync(SentRecord record, SendStyle style)
    {
        var startMs = cluster.NowMs;
        cluster.Report.Trace(host.Name, $"sends {record.Id}, {style}, {record.Record.Value!.Value.Length} bytes");
        try
        {
            if (style == SendStyle.Enqueued)
            {
                await Client.EnqueueAsync(record.Record, delivery => cluster.Loop.Post(() => Complete(record, delivery, startMs)));
            }
            else
            {
                Complete(record, new DeliveryReport(await Client.ProduceAsync(record.Record), null), startMs);
            }
        }
        catch (Exception error)
        {
            Complete(record, new DeliveryReport(null, error), startMs);
        }
    }

    private void Complete(SentRecord record, DeliveryReport delivery, long startMs)
    {
        var outcome = $"{record.Id}: {delivery.Error?.Message ?? $"{delivery.Metadata!.Partition}@{delivery.Metadata.Offset}"}";
        cluster.Report.Trace(host.Name, outcome);
        cluster.Report.Check(record.Delivery is null, "duplicate", $"second delivery report for {outcome}");
        record.Delivery = delivery;
        var mayFail = record.IsOversized || transactionalId is not null || cluster.NowMs - startMs >= MinFailureMs;

        // A batch that is split after a lost response may be stored whole. New sequences for its parts could duplicate it.
        mayFail |= hasLargeBatches && delivery.Error is KafkaException { Error: ErrorCode.OutOfOrderSequenceNumber };
        cluster.Report.Check(delivery.Error is null || mayFail, "delivery", $"a valid record failed before its timeout, {outcome}");
    }
}
