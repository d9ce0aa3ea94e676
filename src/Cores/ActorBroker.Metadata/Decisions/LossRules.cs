using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Keeps a partition offline that has lost its last complete copy, until the copy returns or an unclean election.</summary>
internal static class LossRules
{
    /// <summary>Withdraws the replicas without a log. Call it before the other rules for a restart.</summary>
    public static void WithdrawMissing(Draft draft, PartitionRules rules, NodeId broker, LogChanges? logs)
    {
        foreach (var (topic, before) in Find(draft, broker, logs?.Missing ?? []))
        {
            if (!PartitionRules.IsCandidate(before, broker))
            {
                continue;
            }

            rules.Withdraw(draft, topic, before, broker, RecordLoss.Log, mayStayInIsr: false);
            var after = draft.Image.Topics[topic.Name].Partitions[before.Index];
            if (after is { Isr: [], Elr: [], LastKnownElr: [] })
            {
                draft.SetConfig(BalancingLedger.Resource, LostPartitions.KeyOf(topic, after), LostPartitions.EntryOf(topic, after, broker));
            }
        }
    }

    /// <summary>Makes a copy that has returned the partition's candidate again. Call it after the other rules for a restart.</summary>
    public static void RestoreReturned(Draft draft, NodeId broker, LogChanges? logs)
    {
        foreach (var (topic, partition) in Find(draft, broker, logs?.Returned ?? []))
        {
            if (LostPartitions.FindBroker(draft.Image, topic, partition) == broker)
            {
                draft.Add(new PartitionChanged(topic.Id, partition.Index, LastKnownElr: [broker]));
                draft.SetConfig(BalancingLedger.Resource, LostPartitions.KeyOf(topic, partition), null);
            }
        }
    }

    /// <summary>Removes the entries of partitions that were deleted, or whose loss was accepted.</summary>
    public static void RemoveOutdated(Draft draft)
    {
        var image = draft.Image;
        var keys = image.ConfigOf(BalancingLedger.Resource).Keys
            .Where(static key => key.StartsWith(LostPartitions.Prefix, StringComparison.Ordinal)).ToList();
        var current = from topic in keys is [] ? [] : image.Topics.Values
                      from partition in topic.Partitions
                      where LostPartitions.FindBroker(image, topic, partition) is not null
                      select LostPartitions.KeyOf(topic, partition);
        foreach (var key in keys.Except(current))
        {
            draft.SetConfig(BalancingLedger.Resource, key, null);
        }
    }

    private static List<(TopicImage Topic, PartitionImage Partition)> Find(Draft draft, NodeId broker, IEnumerable<string> partitions) =>
        partitions.ToHashSet() is { Count: > 0 } names
            ? draft.PartitionsOf(broker, static _ => true)
                .FindAll(one => draft.Image.NamesOf(one.Topic).Any(name => names.Contains($"{name}-{one.Partition.Index}")))
            : [];
}
