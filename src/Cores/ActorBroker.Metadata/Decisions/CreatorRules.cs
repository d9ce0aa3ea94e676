using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Inventories;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Finds the creators of topics, and applies their max_partitions to the topics of one command.</summary>
internal sealed class CreatorRules(ClusterImage image)
{
    private const string Anonymous = "ANONYMOUS";

    /// <summary>The partitions of the users with a limit, including those that the command has added so far.</summary>
    private readonly Dictionary<string, long> counts = [];

    /// <summary>Returns why a command cannot set or remove a topic's creator; null if it can.</summary>
    public static Verdict? CheckAssignment(ClusterImage image, bool isAllowed) =>
        image.LevelOf(Feature.ServicesVersion) < 1
            ? new Verdict(MetadataError.InvalidConfig, $"{LimitEntries.Creator} needs services.version 1.")
        : isAllowed ? null
        : new Verdict(
            MetadataError.PolicyViolation,
            $"{LimitEntries.Creator} can be set only by CreateTopics or IncrementalAlterConfigs, with AlterConfigs on the cluster.");

    /// <summary>Returns the user against whom a new topic counts; null for a topic that all users share.</summary>
    public string? FindCreator(NewTopic topic, MutatingClient? client, Inventory services)
    {
        var user = topic.Configs.GetValueOrDefault(LimitEntries.Creator) ?? client?.User;
        if (user is null || image.LevelOf(Feature.ServicesVersion) < 1)
        {
            return null;
        }

        // A cluster without authentication or limits needs no record for each topic.
        if (user == Anonymous && (image.LimitOf(QuotaKey.MaxPartitions, user) ?? image.LimitOf(QuotaKey.MaxStoredBytes, user)) is null)
        {
            return null;
        }

        return TopicName.IsInternal(topic.Name) || services.FindOwned(topic.Name) is { Match: InventoryMatch.Literal } ? null : user;
    }

    /// <summary>Returns the rejection of further partitions for a user; null if they are within its limit.</summary>
    public Verdict? Check(string? user, int added)
    {
        if (user is null || image.LimitOf(QuotaKey.MaxPartitions, user) is not { } limit)
        {
            return null;
        }

        if (!counts.TryGetValue(user, out var count))
        {
            count = image.CreatedTopics(user).Sum(static one => one.Topic.Partitions.Count);
            counts[user] = count;
        }

        return count + added <= limit ? null : new Verdict(
            MetadataError.PolicyViolation,
            $"User {user} would have {count + added} partitions, but its max_partitions is {limit}. "
            + "Delete some of its topics or durable queues, or raise the quota.");
    }

    /// <summary>Counts partitions that have passed <see cref="Check"/>.</summary>
    public void Add(string? user, int added)
    {
        if (user is not null && counts.TryGetValue(user, out var count))
        {
            counts[user] = count + added;
        }
    }
}
