using ActorBroker.Records;

namespace ActorBroker.Mirroring.Verifying;

/// <summary>The result of comparing the next batch of a source partition with the next batch of its mirror.</summary>
/// <param name="Offset">The first offset that was not compared, or the offset of the difference.</param>
/// <param name="IsCompacted">Whether compaction has rewritten or removed the batch on one side.</param>
/// <param name="Difference">What differs; null if the batches match. It never quotes a key or a value.</param>
internal readonly record struct BatchComparison(long Offset, bool IsCompacted = false, string? Difference = null)
{
    private const int KindBits = RecordBatch.TransactionalBit | RecordBatch.ControlBit;

    /// <summary>Compares the first batches that end at or after <paramref name="from"/>.</summary>
    /// <param name="source">The source's batch, or the default value if its log has no more.</param>
    /// <param name="mirror">The same for the mirror.</param>
    /// <param name="compacts">Whether the topic is compacted, so that either side may have removed records.</param>
    public static BatchComparison Of(BatchEntry source, BatchEntry mirror, long from, bool compacts)
    {
        if (source.Bytes.IsEmpty || (!mirror.Bytes.IsEmpty && mirror.LastOffset < FirstOffsetOf(source, from)))
        {
            return OneSided(mirror, "source", from, compacts);
        }

        if (mirror.Bytes.IsEmpty || source.LastOffset < FirstOffsetOf(mirror, from))
        {
            return OneSided(source, "mirror", from, compacts);
        }

        // The leader epoch is the only field that a mirror overwrites.
        if (source.OffsetField == mirror.OffsetField
            && source.Bytes[RecordBatch.MagicAt..].SequenceEqual(mirror.Bytes[RecordBatch.MagicAt..]))
        {
            return new(source.LastOffset + 1);
        }

        return source.TryGetBatch(out var original, out _) && mirror.TryGetBatch(out var copy, out _)
            && HeaderDifference(original, copy, compacts) is { } difference
            ? new(Math.Max(from, Math.Min(original.BaseOffset, copy.BaseOffset)), Difference: difference)
            : OfRecords(source, mirror, from, compacts);
    }

    /// <summary>Returns a lower bound of the entry's offsets. The formats before Kafka 0.11 store only the last offset.</summary>
    public static long FirstOffsetOf(BatchEntry entry, long from) =>
        entry.Magic == RecordBatch.CurrentMagic ? Math.Max(from, entry.OffsetField) : from;

    private static BatchComparison OneSided(BatchEntry entry, string otherSide, long from, bool compacts) => compacts
        ? new(entry.LastOffset + 1, IsCompacted: true)
        : new(FirstOffsetOf(entry, from), Difference: $"the batch is missing from the {otherSide}");

    /// <summary>Compaction never changes a batch's offset range, producer or kind.</summary>
    private static string? HeaderDifference(RecordBatchView source, RecordBatchView mirror, bool compacts) =>
        !source.IsCrcValid ? "the source's batch fails its checksum"
        : !mirror.IsCrcValid ? "the mirror's batch fails its checksum"
        : (source.BaseOffset, source.LastOffset) != (mirror.BaseOffset, mirror.LastOffset)
            ? $"the source's batch has offsets {source.BaseOffset} to {source.LastOffset}, "
                + $"and the mirror's has {mirror.BaseOffset} to {mirror.LastOffset}"
        : (source.ProducerId, source.ProducerEpoch, source.BaseSequence) != (mirror.ProducerId, mirror.ProducerEpoch, mirror.BaseSequence)
            ? "the batches have different producers or sequence numbers"
        : !compacts || (source.Attributes & KindBits) != (mirror.Attributes & KindBits) ? "the batches have different contents"
        : null;

    private static BatchComparison OfRecords(BatchEntry source, BatchEntry mirror, long from, bool compacts)
    {
        var sourceError = BatchRecords.TryOpen(source, ValidationOptions.DefaultMaxDecompressedBytes, out var originals);
        var mirrorError = BatchRecords.TryOpen(mirror, ValidationOptions.DefaultMaxDecompressedBytes, out var copies);
        try
        {
            if (Unreadable(sourceError, mirrorError, from) is { } unopened)
            {
                return unopened;
            }

            var result = Merge(ref originals, ref copies, from, Math.Min(source.LastOffset, mirror.LastOffset) + 1, compacts);
            return Unreadable(originals.Problem, copies.Problem, from) ?? result;
        }
        finally
        {
            originals.Dispose();
            copies.Dispose();
        }
    }

    private static BatchComparison? Unreadable(RecordsProblem source, RecordsProblem mirror, long offset) =>
        source != RecordsProblem.None ? new BatchComparison(offset, Difference: $"the source's records cannot be read ({source})")
        : mirror != RecordsProblem.None ? new BatchComparison(offset, Difference: $"the mirror's records cannot be read ({mirror})")
        : null;

    private static BatchComparison Merge(scoped ref BatchRecords source, scoped ref BatchRecords mirror, long from, long end, bool compacts)
    {
        var (original, copy) = (Next(ref source, from), Next(ref mirror, from));
        while (Math.Min(original, copy) is var offset && offset < end)
        {
            if (original == copy && !AreEqual(source.Current, mirror.Current))
            {
                return new(offset, Difference: "the records have different keys, values, headers or timestamps");
            }

            if (original != copy && !compacts)
            {
                return new(offset, Difference: $"the record is missing from the {(original < copy ? "mirror" : "source")}");
            }

            original = original == offset ? Next(ref source, from) : original;
            copy = copy == offset ? Next(ref mirror, from) : copy;
        }

        return new(end, IsCompacted: compacts);
    }

    private static long Next(ref BatchRecords records, long from)
    {
        while (records.MoveNext())
        {
            if (records.Current.Offset >= from)
            {
                return records.Current.Offset;
            }
        }

        return long.MaxValue;
    }

    private static bool AreEqual(Record original, Record copy)
    {
        var copied = copy.Headers;
        foreach (var header in original.Headers)
        {
            if (!copied.MoveNext() || !header.Key.SequenceEqual(copied.Current.Key) || !AreEqual(header.Value, copied.Current.Value))
            {
                return false;
            }
        }

        return !copied.MoveNext() && original.Timestamp == copy.Timestamp
            && AreEqual(original.Key, copy.Key) && AreEqual(original.Value, copy.Value);
    }

    private static bool AreEqual(OptionalBytes original, OptionalBytes copy) =>
        original.HasValue == copy.HasValue && original.Bytes.SequenceEqual(copy.Bytes);
}
