using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Transactions;

/// <summary>All that the log says of a transactional id: each record is the whole of it.</summary>
public sealed record TransactionSnapshot
{
    /// <summary>From this epoch on a producer gets a new id instead of the next epoch.</summary>
    private const short LastOrdinaryEpoch = short.MaxValue - 1;

    public required ProducerId ProducerId { get; init; }

    public required ProducerEpoch Epoch { get; init; }

    /// <summary>The id before epochs ran out; none when they never did.</summary>
    public ProducerId PreviousProducerId { get; init; } = ProducerId.None;

    /// <summary>The id that the producer gets when the transaction is complete, since epochs ran out.</summary>
    public ProducerId NextProducerId { get; init; } = ProducerId.None;

    /// <summary>The epoch before the last rise, by which a repeated request is known. Kafka's log has no place for it, so that a new coordinator does not know it.</summary>
    public ProducerEpoch LastEpoch { get; init; } = ProducerEpoch.None;

    public TransactionState State { get; init; }

    /// <summary>How long a transaction may be open.</summary>
    public int TimeoutMs { get; init; }

    /// <summary>The partitions that the transaction wrote to, or may have.</summary>
    public ImmutableHashSet<TopicPartition> Partitions { get; init; } = [];

    /// <summary>When the transaction began, ms since 1970; -1 when none did.</summary>
    public long StartMs { get; init; } = -1;

    public long LastUpdateMs { get; init; }

    /// <summary>What the producer speaks.</summary>
    public TransactionVersion ClientVersion { get; init; }

    public bool IsEpochExhausted => IsExhausted(Epoch);

    /// <summary>The id and epoch that the producer uses for its next transaction.</summary>
    public ProducerIdentity Next => NextProducerId.IsNone ? new ProducerIdentity(ProducerId, Epoch) : new ProducerIdentity(NextProducerId, new ProducerEpoch(0));

    public static bool IsExhausted(ProducerEpoch epoch) => epoch.Value >= LastOrdinaryEpoch;

    /// <summary>Returns the snapshot with its times moved to another clock.</summary>
    internal TransactionSnapshot Shift(long byMs) => byMs == 0 ? this : this with
    {
        StartMs = StartMs < 0 ? StartMs : StartMs + byMs,
        LastUpdateMs = LastUpdateMs < 0 ? LastUpdateMs : LastUpdateMs + byMs,
    };

    /// <summary>What is true when all partitions know of the end.</summary>
    public TransactionSnapshot Completed(long nowMs) => this with
    {
        State = State == TransactionState.PrepareCommit ? TransactionState.CompleteCommit : TransactionState.CompleteAbort,
        ProducerId = Next.Id,
        Epoch = Next.Epoch,
        PreviousProducerId = NextProducerId.IsNone ? PreviousProducerId : ProducerId,
        NextProducerId = ProducerId.None,
        Partitions = [],
        LastUpdateMs = nowMs,
    };
}
