using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Compaction;

/// <summary>Producers that may still write, with their last data batch: it is kept, emptied at worst, so that their sequences are known after a
/// restart from the log alone.</summary>
internal sealed class ActiveProducers
{
    private readonly Dictionary<ProducerId, (ProducerEpoch Epoch, Offset LastDataOffset)> producers = [];

    public ActiveProducers(ProducerTable table)
    {
        foreach (var (id, entry) in table.Entries)
        {
            producers[id] = (entry.Epoch, entry.LastOffset);
        }
    }

    public bool IsLastOf(RecordBatchView batch)
    {
        if (!batch.HasProducerId || !producers.TryGetValue(new ProducerId(batch.ProducerId), out var producer))
        {
            return false;
        }

        // A producer of which only markers are left is known by the last of them.
        return producer.LastDataOffset != Offset.Unknown
            ? batch.LastOffset == producer.LastDataOffset.Value
            : batch.IsControl && batch.ProducerEpoch == producer.Epoch.Value;
    }
}

/// <summary>Decides, batch by batch in the order of the log, what compaction keeps; the rules are Kafka's.</summary>
internal sealed class CompactionFilter(
    OffsetMap map, Offset end, TransactionTrail trail, ActiveProducers producers, LogConfig config, CompactionLimits limits, long nowMs)
{
    private int stillAborted;

    /// <summary>Gets the high watermark. The batch that ends there stays, so that consumers can advance to it.</summary>
    public required Offset HighWatermark { get; init; }

    public long RecordsKept { get; private set; }

    public long RecordsDropped { get; private set; }

    /// <summary>Gets the offset after the last expired tombstone or marker that was removed, or zero.</summary>
    public Offset TombstonesRemovedBelow { get; private set; }

    /// <summary>Appends what is kept of the batch.</summary>
    public RecordsProblem Write(RecordBatchView batch, PooledBytes output)
    {
        var isWithoutData = batch.IsControl ? trail.OnControlBatch(batch) : trail.OnBatch(batch);
        // The last batch of the round stays as a mark of how far the log was compacted, and the last one of a producer for its sequence.
        var keepsEmpty = producers.IsLastOf(batch) || batch.NextOffset == end.Value || batch.NextOffset == HighWatermark.Value;
        var horizon = batch.HasDeleteHorizon ? batch.BaseTimestamp : (long?)null;
        // Earlier releases stored a negative horizon when the sum overflowed.
        var isExpired = horizon >= 0 && horizon <= nowMs && batch.NextOffset <= limits.KeepTombstonesFrom.Value;
        var dropsAll = isWithoutData && (!batch.IsControl || isExpired);
        var retention = new Retention(map, end, isExpired ? batch.NextOffset : 0, batch.IsControl && !dropsAll, dropsAll);

        var start = output.Length;
        var problem = BatchFilter.Filter(batch, ref retention, null, keepsEmpty, limits.MaxDecompressedBytes, output, out var result);
        var canExpire = config.DeleteRetentionMs <= long.MaxValue - nowMs;
        var needsHorizon = horizon is null && canExpire && (retention.KeptTombstone || (isWithoutData && batch.IsControl));
        if (problem == RecordsProblem.None && needsHorizon && result is FilterResult.Copied or FilterResult.Rewritten)
        {
            // Tombstones and lone markers are kept from now on for delete.retention.ms; the batch says until when.
            output.Length = start;
            retention = retention.Again();
            problem = BatchFilter.Filter(batch, ref retention, nowMs + config.DeleteRetentionMs, keepsEmpty, limits.MaxDecompressedBytes, output, out result);
        }
        RecordsKept += retention.Kept;
        RecordsDropped += batch.RecordCount - retention.Kept;
        NoteRemoved(batch.IsControl && dropsAll ? batch.NextOffset : retention.ExpiredBelow);
        return problem;
    }

    /// <summary>Appends what is kept of an entry of magic 0 or 1. It has no place for a delete horizon.</summary>
    /// <param name="keepsTombstones">Whether the segment is so young that its tombstones stay.</param>
    public RecordsProblem WriteOld(BatchEntry entry, bool keepsTombstones, PooledBytes output)
    {
        var retention = new Retention(map, end, keepsTombstones ? 0 : limits.KeepTombstonesFrom.Value, keepsAll: false, dropsAll: false);
        var problem = MessageFilter.Filter(entry, ref retention, limits.MaxDecompressedBytes, output, out _, out var count);
        RecordsKept += retention.Kept;
        RecordsDropped += count - retention.Kept;
        NoteRemoved(retention.ExpiredBelow);
        return problem;
    }

    /// <summary>The aborted transactions with data left whose markers went by since the last call.</summary>
    public IEnumerable<AbortedTransaction> TakeStillAborted()
    {
        var taken = trail.StillWithData.Skip(stillAborted).ToList();
        stillAborted = trail.StillWithData.Count;
        return taken;
    }

    private void NoteRemoved(long below) => TombstonesRemovedBelow = Offset.Max(TombstonesRemovedBelow, new Offset(below));

    private struct Retention(OffsetMap map, Offset end, long keepsTombstonesFrom, bool keepsAll, bool dropsAll) : IRecordRetention
    {
        public long Kept { get; private set; }

        public bool KeptTombstone { get; private set; }

        public long ExpiredBelow { get; private set; }

        public bool Retains(in Record record)
        {
            var keeps = keepsAll || (!dropsAll && IsLast(record));
            if (keeps)
            {
                Kept++;
                KeptTombstone |= !keepsAll && record.IsTombstone;
            }
            return keeps;
        }

        public readonly Retention Again() => new(map, end, keepsTombstonesFrom, keepsAll, dropsAll);

        private bool IsLast(in Record record)
        {
            // Beyond the map nothing is known yet.
            if (record.Offset >= end.Value)
            {
                return true;
            }

            if (!record.Key.HasValue || map.Get(record.Key.Bytes) > record.Offset)
            {
                return false;
            }

            if (record.Value.HasValue || record.Offset >= keepsTombstonesFrom)
            {
                return true;
            }

            ExpiredBelow = record.Offset + 1;
            return false;
        }
    }
}
