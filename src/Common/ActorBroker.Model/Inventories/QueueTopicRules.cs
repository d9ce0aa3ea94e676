namespace ActorBroker.Model.Inventories;

/// <summary>Recognizes the topics of durable queues, for the parts that cannot read the queues' definitions.</summary>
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

    /// <summary>Returns whether a topic stores a queue or delayed messages, so that only finished records are deleted from it.</summary>
    /// <param name="overrides">The settings of the topic, or of its copy.</param>
    public static bool IsQueue(string name, IReadOnlyDictionary<string, string> overrides) =>
        (HasQueueName(name) || name.Contains(DelayInfix, StringComparison.Ordinal))
        && Settings.All(setting => overrides.GetValueOrDefault(setting.Key) == setting.Value);
}
