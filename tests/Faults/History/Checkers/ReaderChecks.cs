namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Compares what a reader was handed with what the partitions hold.</summary>
internal static class ReaderChecks
{
    private const long Unknown = -1;

    public static IEnumerable<Violation> Check(TransactionTrace history, StoredRecords stored, ReaderHistory reader)
    {
        var next = history.Partitions.Select(static _ => Unknown).ToArray();
        foreach (var reading in reader.Readings)
        {
            if (reading.IsRecord && Judge(history, stored, reader, reading, next[reading.Partition]) is { } anomaly)
            {
                yield return anomaly;
            }

            next[reading.Partition] = reading.IsRecord ? reading.Offset + 1 : reading.Offset;
        }

        for (var partition = 0; reader.ReadToEnd && partition < next.Length; partition++)
        {
            if (stored.NextVisible(partition, Math.Max(0, next[partition]), reader.ReadsCommitted) is { } unseen)
            {
                yield return new(ViolationKind.UnseenRecord, $"{reader.Name} was never handed {history.Partitions[partition]} from offset {unseen} on");
            }
        }
    }

    /// <param name="next">The offset from which on the reader reads; <see cref="Unknown"/> when only its group knew.</param>
    private static Violation? Judge(TransactionTrace history, StoredRecords stored, ReaderHistory reader, Reading reading, long next)
    {
        var where = $"{reader.Name} at {history.Partitions[reading.Partition]} offset {reading.Offset}";
        var there = stored.At(reading.Partition, reading.Offset);
        if (there.Id != reading.Id)
        {
            return new(ViolationKind.DivergentRecord, $"{where} was handed {reading.Id}, where {(there.Fate == Fate.Missing ? "nothing" : there.Id)} is in the end");
        }

        if (reader.ReadsCommitted && there.Fate != Fate.Committed)
        {
            return new(ViolationKind.AbortedRead, $"{where} was handed {reading.Id}, which is {there.Fate.ToString().ToLowerInvariant()}");
        }

        if (reader.ReadsCommitted && history.Transactions.ElementAtOrDefault(reading.Id.Transaction)?.CommitAskedUs > reading.AtUs)
        {
            return new(ViolationKind.EarlyRead, $"{where} was handed {reading.Id} before it was to be committed");
        }

        if (next == Unknown)
        {
            return null;
        }

        if (reading.Offset < next)
        {
            return new(ViolationKind.ReaderWentBack, $"{where} was at {next}");
        }

        return stored.NextVisible(reading.Partition, next, reader.ReadsCommitted) is { } due && due < reading.Offset
            ? new(ViolationKind.SkippedRecord, $"{where} was at {next} and was not handed {stored.At(reading.Partition, due).Id} at offset {due}")
            : null;
    }
}
