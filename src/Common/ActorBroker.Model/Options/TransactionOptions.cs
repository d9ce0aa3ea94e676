namespace ActorBroker.Model.Options;

/// <summary>Idempotent and transactional producers.</summary>
public sealed record ProducerIdOptions
{
    /// <summary>How long a partition retains the state of an idle producer. After that, the producer is treated as new.</summary>
    [NodeSetting("id-expiration", Min = 1, Kafka = "producer.id.expiration.ms")]
    public int IdExpirationMs { get; init; } = 24 * 60 * 60 * 1000;

    /// <summary>How often partitions check for expired producer ids.</summary>
    [NodeSetting("id-expiration-check-interval", Min = 1, Kafka = "producer.id.expiration.check.interval.ms")]
    public int IdExpirationCheckIntervalMs { get; init; } = 600_000;

    /// <summary>
    /// Whether a partition leader verifies with the coordinator that the partition is part of a transaction before it accepts the first
    /// records (KIP-890). Without verification, a late record can cause a hanging transaction. Producers that let the leader add partitions
    /// are always verified.
    /// </summary>
    [NodeSetting("verify-transactions", Kafka = "transaction.partition.verification.enable")]
    public bool VerifyTransactions { get; init; } = true;

    /// <summary>
    /// The backoff before a leader retries adding a partition while the coordinator is still completing the producer's previous
    /// transaction.
    /// </summary>
    [NodeSetting("add-partitions-retry-pause", Min = 1, Kafka = "add.partitions.to.txn.retry.backoff.ms")]
    public int AddPartitionsRetryPauseMs { get; init; } = 20;

    /// <summary>How long the leader retries adding a partition before it returns a retriable error to the producer.</summary>
    [NodeSetting("add-partitions-retry-max", Kafka = "add.partitions.to.txn.retry.backoff.max.ms")]
    public int AddPartitionsRetryMaxMs { get; init; } = 100;
}

/// <summary>Transactions and their coordinators.</summary>
public sealed record TransactionOptions
{
    /// <summary>Maximum transaction timeout that a producer can request. A transaction that exceeds its timeout is aborted.</summary>
    [NodeSetting("max-timeout", Min = 1, Kafka = "transaction.max.timeout.ms")]
    public int MaxTimeoutMs { get; init; } = 900_000;

    /// <summary>How long an unused transactional id is retained.</summary>
    [NodeSetting("id-expiration", Min = 1, Kafka = "transactional.id.expiration.ms")]
    public int IdExpirationMs { get; init; } = 7 * 24 * 60 * 60 * 1000;

    /// <summary>How often the coordinator checks for expired transactional ids.</summary>
    [NodeSetting("id-expiration-check-interval", Min = 1, Kafka = "transaction.remove.expired.transaction.cleanup.interval.ms")]
    public int IdExpirationCheckIntervalMs { get; init; } = 60 * 60 * 1000;

    /// <summary>
    /// How long to wait for another node to write transaction markers or add partitions, before retrying or returning a retriable error to
    /// the client.
    /// </summary>
    [NodeSetting("node-timeout", Min = 10)]
    public int NodeTimeoutMs { get; init; } = 4_000;

    /// <summary>The read size that concurrent loads of __transaction_state share. A larger batch is still read in full.</summary>
    [NodeSetting("state-load-buffer-bytes", Min = 1, Kafka = "transaction.state.log.load.buffer.size")]
    public int StateLoadBufferBytes { get; init; } = 5 * 1024 * 1024;

    /// <summary>
    /// The number of partitions of __transaction_state. It is fixed at creation because it determines each transactional id's partition.
    /// </summary>
    [NodeSetting("state-topic.num-partitions", Min = 1, Kafka = "transaction.state.log.num.partitions")]
    public int StateTopicPartitions { get; init; } = 50;

    /// <summary>The replication factor of __transaction_state; at most the number of brokers.</summary>
    [NodeSetting("state-topic.replication-factor", Min = 1, Kafka = "transaction.state.log.replication.factor",
        Note = "default 3; 1 in its sample configuration")]
    public short StateTopicReplicationFactor { get; init; } = 1;

    /// <summary>Minimum in-sync replicas of __transaction_state required for transactions to proceed.</summary>
    [NodeSetting("state-topic.min-insync-replicas", Min = 1, Max = short.MaxValue, Kafka = "transaction.state.log.min.isr",
        Note = "default 2; 1 in its sample configuration")]
    public int StateTopicMinInSyncReplicas { get; init; } = 1;

    /// <summary>The segment size of __transaction_state. Small segments are compacted sooner.</summary>
    [NodeSetting("state-topic.segment-bytes", Min = 14, Kafka = "transaction.state.log.segment.bytes")]
    public int StateTopicSegmentBytes { get; init; } = 100 * 1024 * 1024;
}
