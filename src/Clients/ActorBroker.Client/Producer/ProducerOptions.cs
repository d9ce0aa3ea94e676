using System.Diagnostics.CodeAnalysis;
using ActorBroker.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client;

/// <summary>Who must have a record before the producer is told so.</summary>
public enum Acks : short
{
    /// <summary>All in-sync replicas.</summary>
    All = -1,

    /// <summary>Nobody: the broker does not answer, and losses go unnoticed.</summary>
    None = 0,

    /// <summary>The leader.</summary>
    Leader = 1,
}

/// <summary>How the partition of a record follows from its key.</summary>
public enum Partitioner
{
    /// <summary>As in Kafka's clients for Java.</summary>
    Murmur2,

    /// <summary>As in librdkafka while its <c>partitioner</c> is not set.</summary>
    Crc32,

    /// <summary>Not at all: records with a key are spread as those without.</summary>
    None,
}

/// <summary>Settings of a producer; names and defaults follow Kafka's.</summary>
public sealed class ProducerOptions : ClientOptions
{
    /// <summary>Typed options; <see cref="FromProperties"/> takes names.</summary>
    public ProducerOptions()
    {
    }

    [SetsRequiredMembers]
    private ProducerOptions(PropertyValues values)
        : base(values)
    {
        Acks = values.OneOf("acks", Acks, ("all", Acks.All), ("-1", Acks.All), ("1", Acks.Leader), ("0", Acks.None));
        EnableIdempotence = values.Text("enable.idempotence") is null ? null : values.Flag("enable.idempotence", otherwise: true);
        TransactionalId = values.Text("transactional.id");
        TransactionTimeoutMs = values.Number("transaction.timeout.ms", TransactionTimeoutMs);
        LingerMs = values.Text("linger.ms") is null ? null : values.Number("linger.ms", 0);
        BatchSizeBytes = values.Number("batch.size", BatchSizeBytes);
        MaxRequestBytes = values.Number("max.request.size", MaxRequestBytes);
        BufferMemoryBytes = values.LongNumber("buffer.memory", 1024 * values.LongNumber("queue.buffering.max.kbytes", BufferMemoryBytes / 1024, long.MaxValue / 1024));
        MaxBlockMs = values.Number("max.block.ms", MaxBlockMs);
        DeliveryTimeoutMs = values.Number("delivery.timeout.ms", DeliveryTimeoutMs);
        MaxInFlightRequestsPerConnection = values.Number("max.in.flight.requests.per.connection", MaxInFlightRequestsPerConnection);
        Compression = values.OneOf(
            "compression.type", Compression, ("none", CompressionCodec.None), ("gzip", CompressionCodec.Gzip), ("snappy", CompressionCodec.Snappy), ("lz4", CompressionCodec.Lz4), ("zstd", CompressionCodec.Zstd));
        CompressionLevel = LevelOf(values, values.Text($"compression.{Compression}.level".ToLowerInvariant()) is null ? "compression.level" : $"compression.{Compression}.level".ToLowerInvariant());
        Partitioner = values.Flag("partitioner.ignore.keys", otherwise: false)
            ? Partitioner.None
            : values.OneOf("partitioner", Partitioner, ("murmur2_random", Partitioner.Murmur2), ("consistent_random", Partitioner.Crc32), ("random", Partitioner.None));
        AllowAutoCreateTopics = values.Flag("allow.auto.create.topics", AllowAutoCreateTopics);
    }

    /// <summary>Who must have a record before it counts as delivered.</summary>
    public Acks Acks { get; init; } = Acks.All;

    /// <summary>Retries neither double nor reorder records. Needs <see cref="Acks.All"/> and at most five requests in flight; null: on where these hold.</summary>
    public bool? EnableIdempotence { get; init; }

    /// <summary>Makes transactions possible, and lets one producer at a time have them: a later one of the same id fences the earlier one. Needs idempotence.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>After this time the coordinator aborts an open transaction. The broker has a limit for it.</summary>
    public int TransactionTimeoutMs { get; init; } = 60_000;

    /// <summary>How long a batch that is not full waits for more records. Null is 5, but nothing waits for records whose delivery is awaited
    /// (<see cref="KafkaProducer.ProduceAsync"/>): they leave at once, or together when what was sent of their partition before has its answer.</summary>
    public int? LingerMs { get; init; }

    /// <summary>The size of a batch, before compression, at which it is sent.</summary>
    public int BatchSizeBytes { get; init; } = 16_384;

    /// <summary>The largest request; a record cannot be larger.</summary>
    public int MaxRequestBytes { get; init; } = 1_048_576;

    /// <summary>Records that wait for their delivery take at most this much; then producing waits.</summary>
    public long BufferMemoryBytes { get; init; } = 33_554_432;

    /// <summary>How long producing may wait for metadata or for room in the buffer; -1 for as long as the caller waits.</summary>
    public int MaxBlockMs { get; init; } = 60_000;

    /// <summary>
    /// After this time an undelivered record fails. It counts from the creation of the record's batch, which accepts
    /// records for a tenth of this time or for the linger time, whichever is longer.
    /// </summary>
    public int DeliveryTimeoutMs { get; init; } = 120_000;

    /// <summary>Requests to one broker that wait for their answers.</summary>
    public int MaxInFlightRequestsPerConnection { get; init; } = 5;

    /// <summary>How batches are compressed.</summary>
    public CompressionCodec Compression { get; init; } = CompressionCodec.None;

    /// <summary>The codec's own scale; null for its default.</summary>
    public int? CompressionLevel { get; init; }

    /// <summary>How the partition of a record follows from its key, where it does not name one.</summary>
    public Partitioner Partitioner { get; init; } = Partitioner.Murmur2;

    /// <summary>Whether unknown topics may be created by the broker.</summary>
    public bool AllowAutoCreateTopics { get; init; } = true;

    /// <inheritdoc cref="ClientOptions.FromProperties"/>
    public static new ProducerOptions FromProperties(IEnumerable<KeyValuePair<string, string>> properties, ILoggerFactory? loggers = null) => new(new PropertyValues(properties)) { LoggerFactory = loggers };

    /// <summary>Java has a name for each codec, librdkafka one for all.</summary>
    private static int? LevelOf(PropertyValues values, string name) => values.Text(name) is null or "-1" ? null : values.Number(name, 0);

    internal bool IsIdempotent => EnableIdempotence ?? (Acks == Acks.All && MaxInFlightRequestsPerConnection <= 5);

    internal void ValidateProducer()
    {
        AtLeast(0, LingerMs ?? 0, nameof(LingerMs));
        AtLeast(Timeout.Infinite, MaxBlockMs, nameof(MaxBlockMs));
        AtLeast(1, BatchSizeBytes, nameof(BatchSizeBytes));
        AtLeast(1, MaxRequestBytes, nameof(MaxRequestBytes));
        AtLeast(1, BufferMemoryBytes, nameof(BufferMemoryBytes));
        AtLeast(1, DeliveryTimeoutMs, nameof(DeliveryTimeoutMs));
        AtLeast(1, MaxInFlightRequestsPerConnection, nameof(MaxInFlightRequestsPerConnection));
        if (EnableIdempotence == true && (Acks != Acks.All || MaxInFlightRequestsPerConnection > 5))
        {
            throw new ArgumentException("EnableIdempotence needs Acks.All and at most five requests in flight");
        }

        AtLeast(1, TransactionTimeoutMs, nameof(TransactionTimeoutMs));
        if (TransactionalId is not null && !IsIdempotent)
        {
            throw new ArgumentException("TransactionalId needs idempotence");
        }

        if (!Records.Compression.IsKnown(Compression))
        {
            throw new ArgumentException($"{Compression} is no compression codec");
        }
    }
}
