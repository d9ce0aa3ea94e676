namespace ActorBroker.Model.Configs;

/// <summary>
/// A read-only broker entry of DescribeConfigs that reports whether the cluster has topics that the caller is not
/// authorized to describe. Metadata responses omit such topics. It is returned only when requested by name.
/// </summary>
internal static class HiddenTopicsEntry
{
    public const string Name = "actorbroker.hidden.topics";

    public static string Format(bool hasHiddenTopics) => hasHiddenTopics ? "true" : "false";

    public static bool Parse(string? value) => value == "true";
}
