namespace ClientSimulation;

/// <summary>A record that an application passed to a producer, and what the producer reported.</summary>
internal sealed class SentRecord(int order, ProducerRecord record, string id, object producer)
{
    public int Order => order;

    public string Id => id;

    public ProducerRecord Record => record;

    public object Producer => producer;

    public bool IsOversized => record.Value!.Value.Length > TopicHistory.MaxBatchBytes;

    public DeliveryReport? Delivery { get; set; }

    /// <summary>Gets or sets whether the record may be missing although it was acknowledged, as after an abort or a truncation.</summary>
    public bool MayBeMissing { get; set; }

    public bool IsPromised => Delivery is { Error: null } && !MayBeMissing;
}

/// <summary>The records that were sent to one topic, and the checks of the topic's log against them.</summary>
internal sealed class TopicHistory(SimulatedCluster cluster, string name)
{
    /// <summary>The topic's <c>max.message.bytes</c>. It is below the default <c>batch.size</c>, so brokers reject full batches.</summary>
    public const int MaxBatchBytes = 8000;

    private readonly Dictionary<string, SentRecord> sent = [];

    public string Name => name;

    /// <summary>Gets whether a broker crash truncates the topic's logs.</summary>
    public bool LosesTail { get; init; }

    public TopicPartition[] Partitions { get; } = [new(name, 0), new(name, 1), new(name, 2)];

    public IEnumerable<string> Promised => sent.Values.Where(record => record.IsPromised).Select(record => record.Id);

    public async Task CreateAsync()
    {
        cluster.Topics.Add(this);
        var topic = new NewTopic(name, Partitions.Length, (short)cluster.Kafka.Nodes.Count)
        {
            Configs = new Dictionary<string, string?> { ["max.message.bytes"] = $"{MaxBatchBytes}" },
        };
        (await cluster.Admin.CreateTopicsAsync([topic]))[0].ThrowIfFailed();
    }

    public SentRecord NewRecord(object producer, int bytes)
    {
        var id = $"{name}#{sent.Count}";
        return sent[id] = new SentRecord(sent.Count, new ProducerRecord(name, id, new string('x', bytes)), id, producer);
    }

    /// <summary>Returns the position that the producer reported for an acknowledged record.</summary>
    public (int Partition, long Offset) PositionOf(string id)
    {
        var metadata = sent[id].Delivery!.Value.Metadata!;
        return (metadata.Partition.Partition, metadata.Offset);
    }

    public void MarkTruncated()
    {
        foreach (var record in sent.Values)
        {
            record.MayBeMissing = true;
        }
    }

    /// <summary>Reads all committed records without faults. Waits for open transactions to end.</summary>
    public async Task<List<ConsumeResult>> ReadLogAsync()
    {
        await using var consumer = cluster.NewHost("verifier", HostFaults.None).Consumer(readCommitted: true);
        var ends = await cluster.Admin.ListOffsetsAsync(Partitions.ToDictionary(partition => partition, _ => OffsetSpec.Latest));
        consumer.Assign(Partitions.ToDictionary(partition => partition, _ => 0L));
        List<ConsumeResult> log = [];
        while (ends.Any(end => (consumer.PositionOf(end.Partition) ?? 0) < end.Offset))
        {
            if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(100)) is { } record)
            {
                log.Add(record);
            }
        }

        cluster.Report.Count("records stored", log.Count);
        return log;
    }

    /// <summary>Checks that the log has each promised record once, at the reported offset and in its producer's order.</summary>
    public async Task<List<ConsumeResult>> VerifyAsync()
    {
        var (log, report) = (await ReadLogAsync(), cluster.Report);
        var stored = new HashSet<string>();
        var latest = new Dictionary<(object, TopicPartition), SentRecord>();
        foreach (var entry in log)
        {
            var record = sent[entry.KeyText!];
            var place = $"{record.Id} at {entry.Partition}@{entry.Offset}";
            report.Check(stored.Add(record.Id), "duplicate", $"{place} is stored twice");
            report.Check(entry.Value!.Value.Span.SequenceEqual(record.Record.Value!.Value.Span), "loss", $"{place} has another value");
            if (record is { IsPromised: true, Delivery.Metadata: var metadata })
            {
                var matches = metadata!.Partition == entry.Partition && (metadata.Offset < 0 || metadata.Offset == entry.Offset);
                report.Check(matches, "offset", $"{place} was acknowledged with offset {metadata.Offset}");
                var previous = latest.GetValueOrDefault((record.Producer, entry.Partition), record);
                report.Check(previous.Order <= record.Order, "order", $"{place} is stored after {previous.Id}");
                latest[(record.Producer, entry.Partition)] = record;
            }
        }

        var lost = Promised.Except(stored).ToList();
        report.Check(lost.Count == 0, "loss", $"{lost.Count} acknowledged records are not stored, first {lost.FirstOrDefault()}");
        return log;
    }
}
