namespace ActorBroker.Model.Inventories;

/// <summary>Recognizes the topics of durable queues, in metadata and backups of releases that recorded no owners.</summary>
internal static class QueueTopicRules
{
    private const string DelayInfix = "-delay-";

    /// <summary>
    /// Gets some of the settings with which a queue's topic is created. Together, they distinguish it from a user's
    /// topic.
    /// </summary>
    public static IReadOnlyDictionary<string, string> Settings { get; } = new Dictionary<string, string>
    {
        ["retention.ms"] = "-1",
        ["retention.bytes"] = "-1",
        ["message.timestamp.type"] = "LogAppendTime",
        ["file.delete.delay.ms"] = "5000",
    };

    /// <summary>
    /// Returns whether a topic or share group has a name that a client's queue can have. A user's topic can have one
    /// too.
    /// </summary>
    public static bool HasQueueName(string name) =>
        name.StartsWith("queue.", StringComparison.Ordinal)
        || (name.StartsWith("vhost.", StringComparison.Ordinal) && name.Contains(".queue.", StringComparison.Ordinal));

    /// <summary>Returns whether only finished messages are deleted from a topic. Retention deletes those of a stream.</summary>
    public static bool IsPurged(TopicOwner? owner, string name, IReadOnlyDictionary<string, string> overrides) =>
        IsQueue(owner, name, overrides)
        && overrides.GetValueOrDefault("retention.ms") == "-1" && overrides.GetValueOrDefault("retention.bytes") == "-1";

    /// <summary>Returns whether a topic stores a queue, delayed messages or a copy of them.</summary>
    /// <param name="owner">The recorded owner. Only without one do the name and the settings decide.</param>
    /// <param name="overrides">The settings of the topic, or of its copy.</param>
    public static bool IsQueue(TopicOwner? owner, string name, IReadOnlyDictionary<string, string> overrides) => owner is not null
        ? owner.IsQueue || owner == TopicOwner.Copy
        : (HasQueueName(name) || name.Contains(DelayInfix, StringComparison.Ordinal))
            && Settings.All(setting => overrides.GetValueOrDefault(setting.Key) == setting.Value);
}
