using ActorBroker.Records;

namespace ActorBroker.Client;

/// <summary>
/// Assigns the sequences of one partition. A failed batch leaves a gap, after which an idempotent producer restarts at 0
/// with the next epoch (KIP-360). Brokers track epochs per partition, so no other partition is affected. A transactional
/// producer receives its epochs from the coordinator instead. Guarded by the lock of <see cref="PartitionQueue"/>.
/// </summary>
internal sealed class PartitionSequence(bool isTransactional)
{
    /// <summary>After this time without a batch, the leader may have expired the producer's state.</summary>
    private const int MaxIdleMs = 60_000;

    private ProducerIdentity current = ProducerIdentity.None;
    private int next;
    private bool hasGap;
    private long lastStampedAt;

    /// <summary>
    /// Gets whether the leader has stored a batch of the current epoch. Until then it accepts any sequence, so a second
    /// batch in flight could overtake the first.
    /// </summary>
    public bool IsConfirmed { get; private set; }

    /// <summary>Gets whether a batch of the current epoch has failed permanently.</summary>
    public bool HasGap => hasGap;

    /// <summary>Returns whether the producer id has no epoch left for this partition.</summary>
    public bool IsExhausted(ProducerIdentity identity) =>
        hasGap && current.Generation == identity.Generation && current.Epoch >= short.MaxValue - 1;

    /// <summary>Returns whether a batch can get a sequence now. A new epoch starts only when no batch is in flight.</summary>
    public bool CanStamp(ProducerIdentity identity, bool hasInFlight) => identity.Generation == 0
        || (hasInFlight ? IsConfirmed && !hasGap && current.Generation == identity.Generation : !IsExhausted(identity));

    public void Stamp(ProducerBatch batch, ProducerIdentity identity, long now)
    {
        if (hasGap || current.Generation != identity.Generation)
        {
            current = current.Generation == identity.Generation ? current with { Epoch = (short)(current.Epoch + 1) } : identity;
            (next, hasGap, IsConfirmed) = (0, false, false);
        }

        IsConfirmed &= now - lastStampedAt < MaxIdleMs;
        lastStampedAt = now;
        batch.Stamp(current, next);
        next = RecordBatch.SequenceAfter(next, batch.Count);
    }

    /// <summary>Records that the leader may have changed or restarted, and so may have lost the producer's batches.</summary>
    public void Unconfirm() => IsConfirmed = false;

    /// <summary>Records that a batch will not be sent with its sequence again.</summary>
    public void Complete(ProducerBatch batch, bool isStored)
    {
        if (batch.Identity == current)
        {
            IsConfirmed |= isStored;
            hasGap |= !isStored && !isTransactional;
        }
    }
}
