using System.Collections.Immutable;
using ActorBroker.Model;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Metadata.Decisions;

/// <summary>
/// Hides a deleted topic, brings it back, and destroys it. A hidden topic is still replicated, so the rules for lost replicas apply.
/// </summary>
internal static class DeletionRules
{
    /// <summary>Returns the rejection of a protected topic's deletion, which also binds the node's own services.</summary>
    public static Verdict? Check(ClusterImage image, TopicImage topic) =>
        image.IsDeletionProtected(topic.Id) ? new Verdict(MetadataError.PolicyViolation, DeletionProtection.Explain(topic.Name)) : null;

    public static void Delete(Draft draft, DeleteTopics command, TopicImage topic)
    {
        if (command.Window is not { } window || !CanReturn(draft.Image, command, topic))
        {
            Destroy(draft, topic.Id);
            return;
        }

        var earlier = draft.Image.Histories.GetValueOrDefault(topic.Id);

        // The order of deletions decides which topic returns, so it must not depend on the brokers' clocks.
        var previous = draft.Image.Histories.Values.SelectMany(static history => history.Names).Where(one => one.Name == topic.Name);
        var deletedAtMs = previous.Select(static one => one.UntilMs + 1).Append(window.DeletedAtMs).Max();
        Rename(draft, topic, HiddenTopicName.Of(topic.Id), TopicHistory.After(earlier, new(topic.Name, deletedAtMs), window.ExpiresAtMs));
    }

    public static DeleteTopicsReply Decide(Draft draft, PurgeDeletedTopics command)
    {
        var purged = ImmutableArray.CreateBuilder<DeletedTopic>();
        foreach (var id in command.Ids.Where(id => draft.Image.IsDeleted(id)))
        {
            purged.Add(new(draft.Image.Histories[id].Last.Name, id, Verdict.Ok));
            Destroy(draft, id);
        }

        return new(purged.ToImmutable());
    }

    /// <param name="checkName">Returns whether a new topic could have a name.</param>
    public static Verdict Decide(Draft draft, UndeleteTopic command, Func<string, Verdict> checkName, Inventory services)
    {
        var image = draft.Image;
        if (image.FindTopic(command.Id) is not { } topic || !image.Histories.TryGetValue(topic.Id, out var history))
        {
            return new(MetadataError.UnknownTopicId, $"The deleted topic with the id {command.Id} no longer exists.");
        }

        var (name, former) = (command.Name, history.Last.Name);
        if (history.ExpiresAtMs is null)
        {
            return topic.Name == name
                ? Verdict.Ok
                : new(MetadataError.InvalidRequest, $"Topic '{former}' has already been undeleted as '{topic.Name}'.");
        }

        if (checkName(name) is { IsOk: false } taken)
        {
            return taken;
        }

        if (TopicName.IsInternal(name) || (name != former && services.FindOwner(name) is not null))
        {
            return new(MetadataError.InvalidTopicName, $"The name '{name}' is reserved for an internal topic.");
        }

        var offline = topic.Partitions.Where(static one => one.Leader == NodeId.None).Select(static one => one.Index).ToList();
        if (offline.Count > 0 && !command.AllowOffline)
        {
            return new(MetadataError.PolicyViolation,
                $"Cannot undelete topic '{former}': no complete copy of partition(s) {string.Join(", ", offline.Take(20))} is online. "
                + "Start their brokers, or use --allow-offline to get the topic back with these partitions offline.");
        }

        Rename(draft, topic, name, history with { ExpiresAtMs = null });
        if (name != former)
        {
            var owner = QueueTopicRules.HasQueueName(name) ? TopicOwner.None : null;
            draft.SetConfig(BalancingLedger.Resource, TopicOwners.OwnerKey(topic.Id), owner?.Text);
        }

        return Verdict.Ok;
    }

    /// <summary>The records of coordinators, queues and mirrors mean nothing without state that is deleted with them.</summary>
    private static bool CanReturn(ClusterImage image, DeleteTopics command, TopicImage topic) =>
        UndeleteWindow.IsSupported(image) && command.RespectsOwners && !TopicName.IsInternal(topic.Name)
        && image.OwnerOf(topic.Name) is not { NeedsProtection: true } && image.FindMirror(topic.Id) is not { IsReadOnly: true };

    private static void Destroy(Draft draft, TopicId topic)
    {
        draft.Add(new TopicDeleted(topic));
        TieringDecisions.Discard(draft, topic);
        OwnerRules.OnDeleted(draft, topic);
    }

    private static void Rename(Draft draft, TopicImage topic, string name, TopicHistory history)
    {
        draft.Add(new TopicRenamed(topic.Id, name, history));
        foreach (var partition in topic.Partitions)
        {
            if (partition.Leader != NodeId.None)
            {
                // The replicas restart under the new name, and forget what they knew of the current epoch.
                draft.Add(new PartitionChanged(topic.Id, partition.Index, Leader: partition.Leader));
            }
            else if (LostPartitions.FindBroker(draft.Image, topic, partition) is { } holder)
            {
                var entry = LostPartitions.EntryOf(topic, partition, holder);
                draft.SetConfig(BalancingLedger.Resource, LostPartitions.KeyOf(topic, partition), null);
                draft.SetConfig(BalancingLedger.Resource, LostPartitions.KeyOf(topic with { Name = name }, partition), entry);
            }
        }
    }
}
