namespace ActorBroker.FaultHarness.Checkers;

/// <summary>
/// Who reads a record depends on who wrote it. Among transactions that count this never goes in a circle. That two of them write to two partitions in different orders is
/// no circle here: Kafka does not order what transactions write at the same time.
/// </summary>
internal static class FlowChecks
{
    public static IEnumerable<Violation> Check(TransactionTrace history, StoredRecords stored)
    {
        var readFrom = history.Transactions.Where(transaction => transaction.Writes.Exists(write => write.Source is not null && stored.IsCommitted(write.Id)))
            .ToDictionary(static transaction => transaction.Number, transaction => Writers(stored, transaction));
        HashSet<int> done = [];
        foreach (var start in readFrom.Keys)
        {
            if (FindCircle(readFrom, start, done) is { } circle)
            {
                yield return new(ViolationKind.CircularFlow, $"transactions {string.Join(" read from ", circle)}");
            }
        }
    }

    private static int[] Writers(StoredRecords stored, TransactionHistory transaction) =>
        [.. transaction.Writes.Select(static write => write.Source).OfType<Source>().Select(source => stored.At(source.Partition, source.Offset).Id.Transaction).Where(static writer => writer >= 0).Distinct()];

    /// <summary>Follows who read from whom, in depth; what was followed to its end is done.</summary>
    private static List<int>? FindCircle(Dictionary<int, int[]> readFrom, int start, HashSet<int> done)
    {
        List<int> path = [];
        Stack<(int Transaction, int Depth)> left = new([(start, 0)]);
        while (left.TryPop(out var next))
        {
            while (path.Count > next.Depth)
            {
                done.Add(path[^1]);
                path.RemoveAt(path.Count - 1);
            }

            if (path.IndexOf(next.Transaction) is >= 0 and var first)
            {
                done.UnionWith(path);
                return [.. path[first..], next.Transaction];
            }

            if (!done.Contains(next.Transaction) && readFrom.TryGetValue(next.Transaction, out var writers))
            {
                path.Add(next.Transaction);
                Array.ForEach(writers, writer => left.Push((writer, path.Count)));
            }
        }

        done.UnionWith(path);
        return null;
    }
}
