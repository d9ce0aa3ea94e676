using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>Derives the options of the producers and consumers from an application's options.</summary>
internal sealed class StreamClientSettings
{
    /// <summary>Properties that would break the guarantee, or that a streams group does not have.</summary>
    private static readonly string[] Reserved =
    [
        "auto.commit.interval.ms", "bootstrap.servers", "enable.auto.commit", "group.id", "group.instance.id",
        "group.remote.assignor", "max.poll.records", "partition.assignment.strategy",
        "partitioner.ignore.keys", "queued.max.messages.kbytes", "share.acknowledgement.mode",
        "share.acquire.mode", "transactional.id",
    ];

    private readonly StreamsOptions options;
    private readonly PropertyValues values;

    public StreamClientSettings(StreamsOptions options)
    {
        this.options = options;
        var given = new PropertyValues(options.ClientProperties);
        if (given.FirstOf(Reserved.Contains) is { } reserved)
        {
            throw given.Wrong(reserved, "is managed by the library or the streams group. Remove it from ClientProperties.");
        }

        Protocol = new GroupProtocolChoice(options, given);
        values = new PropertyValues(
        [
            new("bootstrap.servers", options.BootstrapServers),
            new("client.id", options.ApplicationId),
            new("auto.offset.reset", "earliest"),
            new("isolation.level", options.IsExactlyOnce ? "read_committed" : "read_uncommitted"),
            new("fetch.max.wait.ms", "250"),
            new("linger.ms", "100"),
            new("batch.size", "65536"),
            new("partitioner", options.Partitioner switch
            {
                Partitioner.Crc32 => "consistent_random",
                Partitioner.Fnv1a => "fnv1a_random",
                _ => "murmur2_random",
            }),
            new("transaction.timeout.ms", "10000"),
            new("heartbeat.interval.ms", "1000"),
            .. options.ClientProperties.Where(static property => property.Key != GroupProtocolChoice.Property),
        ]);
        Common = new ConsumerOptions(values)
        {
            Security = options.Security ?? SecurityProperties.Bind(values),
            Connect = options.Connect,
            LoggerFactory = options.LoggerFactory,
        };
        Common.Validate();
        Common.ValidateReading();
        var producer = ForProducer(options.IsExactlyOnce ? options.ApplicationId : null, null);
        producer.ValidateProducer();
        Partitioner = KeyPartitions.Hashes.Contains(producer.Partitioner)
            && (options.Partitioner == Partitioner.Murmur2 || options.Partitioner == producer.Partitioner)
            ? producer.Partitioner
            : throw values.Wrong("partitioner", "must hash the keys, and must not contradict the option Partitioner.");
        if (options.IsExactlyOnce && !Common.ReadCommitted)
        {
            throw values.Wrong("isolation.level", "must be read_committed with exactly-once processing.");
        }

        if (options.IsExactlyOnce && producer.TransactionTimeoutMs <= options.CommitIntervalMs)
        {
            throw values.Wrong("transaction.timeout.ms", $"is {producer.TransactionTimeoutMs}, but must exceed CommitInterval.");
        }
    }

    /// <summary>Gets the settings for administration, heartbeats and the inputs.</summary>
    public ConsumerOptions Common { get; }

    /// <summary>Gets the partitioner of the options or the client properties.</summary>
    public Partitioner Partitioner { get; }

    public GroupProtocolChoice Protocol { get; }

    /// <summary>Gets the replication factor of internal topics; -1 for the broker's default.</summary>
    public short ReplicationFactor => options.ReplicationFactor ?? -1;

    public KafkaConsumer CreateConsumer(AutoOffsetReset reset, bool readCommitted, Action onFetched) => new(new ConsumerOptions(values)
    {
        Security = Common.Security,
        Connect = options.Connect,
        LoggerFactory = options.LoggerFactory,
        AutoOffsetReset = reset,
        ReadCommitted = readCommitted,
        AllowAutoCreateTopics = false,

        // Each partition buffers at most two fetches. A shared limit could starve the input that a task is waiting for.
        QueuedMaxBytes = long.MaxValue,
        BackloggedFetchMaxWaitMs = 10,
        OnFetched = onFetched,
        OnBreak = found => options.OnBreak?.Invoke(found),
    });

    public ProducerOptions ForProducer(string? transactionalId, Action<TopicPartition, long, Exception?>? onBatchCompleted) => new(values)
    {
        Security = Common.Security,
        Connect = options.Connect,
        LoggerFactory = options.LoggerFactory,
        TransactionalId = transactionalId,
        IsolatesInvalidRecords = true,
        OnBatchCompleted = onBatchCompleted,
    };
}
