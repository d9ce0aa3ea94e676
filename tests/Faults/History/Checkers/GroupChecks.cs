namespace ActorBroker.FaultHarness.Checkers;

/// <summary>Compares the offsets that a group committed with what its members read, and made of it.</summary>
internal static class GroupChecks
{
    public static IEnumerable<Violation> Check(TransactionTrace history, StoredRecords stored, GroupHistory group) =>
        OffsetsBack(history, group).Concat(group.Final.SelectMany(final => Behind(history, stored, group, final.Key, final.Value)))
            .Concat(group.Transforms ? Transforms(history, stored, group) : Skipped(history, stored, group));

    /// <summary>Whoever asks for committed offsets, or commits others, after a commit was acknowledged does not come behind it.</summary>
    private static IEnumerable<Violation> OffsetsBack(TransactionTrace history, GroupHistory group)
    {
        foreach (var partition in group.Commits.Select(static commit => commit.Partition).Distinct())
        {
            var acknowledged = new Queue<GroupOffset>(group.Commits.Where(commit => commit.Partition == partition).OrderBy(static commit => commit.AnsweredUs));
            var newest = default(GroupOffset);
            foreach (var (later, isCommit) in group.Commits.Select(static commit => (commit, true)).Concat(group.Answers.Select(static answer => (answer, false)))
                .Where(offset => offset.Item1.Partition == partition).OrderBy(static offset => offset.Item1.AskedUs))
            {
                while (acknowledged.TryPeek(out var commit) && commit.AnsweredUs < later.AskedUs)
                {
                    newest = commit.Offset > newest.Offset ? commit : newest;
                    acknowledged.Dequeue();
                }

                if (later.Offset < newest.Offset)
                {
                    yield return new(ViolationKind.OffsetWentBack, $"{group.Name} {(isCommit ? "committed" : "was told")} offset {later.Offset} of {history.Partitions[partition]} "
                        + $"{(later.AskedUs - newest.AnsweredUs) / 1000} ms after {newest.Offset} was committed");
                }
            }
        }
    }

    private static IEnumerable<Violation> Behind(TransactionTrace history, StoredRecords stored, GroupHistory group, int partition, long committed)
    {
        if (stored.NextVisible(partition, committed, toCommitted: true) is { } unseen)
        {
            yield return new(ViolationKind.UnseenRecord, $"{group.Name} has committed offset {committed} of {history.Partitions[partition]} and never came to {unseen}");
        }
    }

    /// <summary>Members that come and go may read a record twice, but what is below a committed offset was read by one of them.</summary>
    private static IEnumerable<Violation> Skipped(TransactionTrace history, StoredRecords stored, GroupHistory group)
    {
        var read = group.Members.SelectMany(static member => member.Readings).Where(static reading => reading.IsRecord).Select(static reading => (reading.Partition, reading.Offset)).ToHashSet();
        return
            from final in @group.Final
            from offset in Visible(stored, final.Key, final.Value)
            where !read.Contains((final.Key, offset))
            select new Violation(ViolationKind.SkippedRecord, $"{@group.Name} has committed offset {final.Value} of {history.Partitions[final.Key]}, and none of its members was handed offset {offset}");
    }

    /// <summary>Of each record below the committed offset one was made that counts, and of no other.</summary>
    private static IEnumerable<Violation> Transforms(TransactionTrace history, StoredRecords stored, GroupHistory group)
    {
        var made = history.Transactions.Where(transaction => transaction.Group == group).SelectMany(static transaction => transaction.Writes)
            .Where(write => write.Source is not null && stored.IsCommitted(write.Id)).ToLookup(static write => write.Source!.Value, static write => write.Id);
        foreach (var (partition, committed) in group.Final)
        {
            foreach (var offset in Visible(stored, partition, committed).Where(offset => !made.Contains(new Source(partition, offset))))
            {
                yield return new(ViolationKind.TransformMismatch, $"{group.Name} has committed offset {committed} of {history.Partitions[partition]}, and nothing was made of offset {offset}");
            }
        }

        foreach (var source in made)
        {
            var where = $"{group.Name}, {history.Partitions[source.Key.Partition]} offset {source.Key.Offset}";
            if (source.Count() > 1)
            {
                yield return new(ViolationKind.TransformMismatch, $"{where}: was transformed {source.Count()} times, into {string.Join(" and ", source)}")
                {
                    IsCertain = true,
                };
            }

            if (group.Final.Count > 0 && source.Key.Offset >= group.Final.GetValueOrDefault(source.Key.Partition))
            {
                yield return new(ViolationKind.TransformMismatch, $"{where}: was transformed into {source.First()}, but the committed offset is {group.Final.GetValueOrDefault(source.Key.Partition)}");
            }
        }
    }

    private static IEnumerable<long> Visible(StoredRecords stored, int partition, long end)
    {
        for (var offset = stored.NextVisible(partition, 0, toCommitted: true); offset < end; offset = stored.NextVisible(partition, offset.Value + 1, toCommitted: true))
        {
            yield return offset.Value;
        }
    }
}
