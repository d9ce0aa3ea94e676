namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Compares what producers were told with what the partitions hold.</summary>
internal static class TransactionChecks
{
    public static IEnumerable<Violation> Check(TransactionTrace history, StoredRecords stored) =>
        history.Transactions.SelectMany(transaction => Check(history, stored, transaction)).Concat(Disorder(history));

    private static IEnumerable<Violation> Check(TransactionTrace history, StoredRecords stored, TransactionHistory transaction)
    {
        var committed = transaction.Writes.Count(write => stored.IsCommitted(write.Id));
        if (Judge(transaction, committed) is { } kind)
        {
            yield return new(kind, $"{transaction}, which its producer knows as {transaction.Outcome.ToString().ToLowerInvariant()}: {committed} of {transaction.Writes.Count} records count");
        }

        if (transaction.Writes.Find(write => stored.Find(write.Id)?.Fate == Fate.Open) is { } open)
        {
            yield return new(ViolationKind.OpenTransaction, $"{transaction}: {Where(history, stored, open)} is neither committed nor aborted");
        }

        foreach (var write in transaction.Writes.Where(static write => write.IsAcknowledged))
        {
            if (stored.Find(write.Id) is not { } place)
            {
                yield return new(ViolationKind.LostWrite, $"{transaction}: {write.Id} was acknowledged at offset {write.Offset} of {history.Partitions[write.Partition]} and is not there")
                {
                    IsCertain = write.Offset >= 0 && write.Offset < history.Stored[write.Partition].Length,
                };
            }
            else if (write.Offset >= 0 && write.Offset != place.Offset)
            {
                yield return new(ViolationKind.DivergentRecord, $"{transaction}: {Where(history, stored, write)} was acknowledged at offset {write.Offset}");
            }

            if (write.AskedUs > transaction.Producer.FencedUs)
            {
                yield return new(ViolationKind.ZombieWrite, $"{transaction}: {Where(history, stored, write)} was written {(write.AskedUs - transaction.Producer.FencedUs) / 1000} ms after another producer had its place");
            }
        }
    }

    /// <summary>What is wrong with a transaction of which so many records count; null when nothing is.</summary>
    private static ViolationKind? Judge(TransactionHistory transaction, int committed)
    {
        if (committed > 0 && transaction.CommitAskedUs > transaction.Producer.FencedUs && transaction.CommitAskedUs != long.MaxValue)
        {
            return ViolationKind.ZombieWrite;
        }

        return transaction switch
        {
            { Outcome: Outcome.Aborted } or { CommitAskedUs: long.MaxValue } => committed > 0 ? ViolationKind.AbortedRead : null,
            { Outcome: Outcome.Committed } when committed == 0 && transaction.Writes.Count > 0 => ViolationKind.LostWrite,
            _ => committed > 0 && committed < transaction.Writes.Count ? ViolationKind.TornTransaction : null,
        };
    }

    /// <summary>In each partition a transactional id's records are in the order in which they were written.</summary>
    private static IEnumerable<Violation> Disorder(TransactionTrace history)
    {
        for (var partition = 0; partition < history.Stored.Length; partition++)
        {
            Dictionary<string, WriteId> last = [];
            for (var offset = 0; offset < history.Stored[partition].Length; offset++)
            {
                var id = history.Stored[partition][offset].Id;
                if (id.Transaction < 0 || id.Transaction >= history.Transactions.Count)
                {
                    continue;
                }

                var producer = history.Transactions[id.Transaction].Producer;
                if (last.TryGetValue(producer.TransactionalId, out var before) && (id.Transaction, id.Number).CompareTo((before.Transaction, before.Number)) < 0)
                {
                    yield return new(ViolationKind.Disorder, $"{history.Partitions[partition]} at offset {offset} has {id} of {producer} behind {before}");
                }

                last[producer.TransactionalId] = id;
            }
        }
    }

    private static string Where(TransactionTrace history, StoredRecords stored, WriteHistory write) =>
        $"{write.Id}, at {history.Partitions[write.Partition]} offset {stored.Find(write.Id)?.Offset ?? -1},";
}
