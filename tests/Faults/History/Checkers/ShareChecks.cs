namespace ActorBroker.FaultHarness.Checkers;

/// <summary>
/// Finds everything in a history that share groups forbid. What a member was told of a record that it lost meanwhile may be old, and what it said without an answer may count or not: neither is held against the broker.
/// </summary>
internal static class ShareChecks
{
    public static IReadOnlyList<Violation> Check(ShareHistory history) => [.. history.Groups.SelectMany(group => Check(history, group))];

    private static IEnumerable<Violation> Check(ShareHistory history, ShareGroupHistory group)
    {
        var records = group.Deliveries.GroupBy(static delivery => (delivery.Partition, delivery.Offset))
            .ToDictionary(static record => record.Key, static record => record.OrderBy(static delivery => delivery.HandedUs).ToList());
        foreach (var ((partition, offset), deliveries) in records)
        {
            foreach (var (kind, what) in Contents(history, deliveries).Concat(Counts(group, deliveries)).Concat(Holders(deliveries)).Concat(Ends(deliveries)))
            {
                yield return new Violation(kind, $"{group.Name}, {history.Partitions[partition]} offset {offset}: {what}");
            }
        }

        foreach (var (partition, stored) in history.Stored.Index())
        {
            foreach (var (offset, record) in stored.Index())
            {
                if (record.IsVisible(toCommitted: false) && !records.ContainsKey((partition, offset)))
                {
                    yield return new Violation(ViolationKind.UnseenRecord, $"{group.Name}, {history.Partitions[partition]} offset {offset}: no member was handed {record.Id}");
                }
            }

            if (stored.Length > 0 && (!group.Lags.TryGetValue(partition, out var lag) || lag != 0))
            {
                yield return new Violation(ViolationKind.StuckRecord, $"{group.Name}, {history.Partitions[partition]}: {(group.Lags.ContainsKey(partition) ? group.Lags[partition] : "nobody knows how many")} records are not done in the end");
            }
        }
    }

    private static IEnumerable<(ViolationKind Kind, string What)> Contents(ShareHistory history, List<Delivery> deliveries) =>
        from delivery in deliveries
        let stored = history.Stored[delivery.Partition]
        where delivery.Offset >= stored.Length || stored[delivery.Offset].Id != delivery.Id
        select (ViolationKind.DivergentRecord, $"{delivery} had {delivery.Id}, which is not what the partition holds there");

    /// <summary>Each delivery that has ended counts for all that follow.</summary>
    private static IEnumerable<(ViolationKind Kind, string What)> Counts(ShareGroupHistory group, List<Delivery> deliveries)
    {
        foreach (var delivery in deliveries)
        {
            if (delivery.Count < 1 || delivery.Count > group.DeliveryLimit)
            {
                yield return (ViolationKind.WrongDeliveryCount, $"{delivery}, and {group.DeliveryLimit} are allowed");
            }

            var before = deliveries.Where(other => other.Confirmed.Any(decision => decision.Decision == Decision.Released && decision.AnsweredUs < delivery.AcquiredAfterUs)).MaxBy(static other => other.Count);
            if (before is not null && delivery.Count <= before.Count)
            {
                yield return (ViolationKind.WrongDeliveryCount, $"{delivery} came after {before} had ended");
            }
        }
    }

    /// <summary>
    /// What a member says is taken only while it has the record, or when that is done: from when it was handed the record until it said something that was taken, nobody else had it, unless somebody else may have ended it by then.
    /// </summary>
    private static IEnumerable<(ViolationKind Kind, string What)> Holders(List<Delivery> deliveries)
    {
        var (holder, untilUs) = ((Delivery?)null, long.MinValue);
        foreach (var delivery in deliveries)
        {
            var endUs = deliveries.Where(other => other != delivery).SelectMany(static other => other.Confirmed).Where(static decision => decision.IsFinal).Select(static decision => decision.SaidUs).DefaultIfEmpty(long.MaxValue).Min();
            var lastUs = delivery.Confirmed.Where(decision => decision.AnsweredUs < endUs).Select(static decision => decision.SaidUs).DefaultIfEmpty(long.MinValue).Max();
            if (lastUs == long.MinValue)
            {
                continue;
            }

            if (delivery.HandedUs < untilUs)
            {
                yield return (ViolationKind.HeldByTwo, $"{delivery} while {holder} still had it for {(untilUs - delivery.HandedUs) / 1000} ms");
            }

            (holder, untilUs) = lastUs > untilUs ? (delivery, lastUs) : (holder, untilUs);
        }
    }

    /// <summary>What is done is never delivered again.</summary>
    private static IEnumerable<(ViolationKind Kind, string What)> Ends(List<Delivery> deliveries)
    {
        if (deliveries.Where(static delivery => delivery.Confirmed.Any(static decision => decision.IsFinal)).MinBy(EndOf) is { } ended && deliveries.Find(delivery => delivery.AcquiredAfterUs > EndOf(ended)) is { } late)
        {
            yield return (ViolationKind.DeliveredAgain, $"{late} came {(late.AcquiredAfterUs - EndOf(ended)) / 1000} ms after {ended} had ended it");
        }
    }

    private static long EndOf(Delivery delivery) => delivery.Confirmed.First(static decision => decision.IsFinal).AnsweredUs;
}
