using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams;

/// <summary>The log events of joining a group and preparing its topics.</summary>
internal static partial class StreamGroupTrace
{
    [LoggerMessage(8060, LogLevel.Information, "{ApplicationId} uses the classic group protocol, because {Reason}")]
    public static partial void UsingClassicProtocol(ILogger log, string applicationId, string reason);

    [LoggerMessage(8061, LogLevel.Warning,
        "{ApplicationId} uses a streams group, so these settings have no effect: {Settings}. Set the group's streams.* settings instead")]
    public static partial void ClassicSettingsUnused(ILogger log, string applicationId, string settings);

    [LoggerMessage(8062, LogLevel.Information, "Created the internal topic {Topic} with {Partitions} partitions")]
    public static partial void TopicCreated(ILogger log, string topic, int partitions);

    [LoggerMessage(8063, LogLevel.Warning,
        "The internal topic {Topic} has {Setting}={Actual} instead of {Expected}, so it may lose data. Alter the topic")]
    public static partial void TopicMisconfigured(ILogger log, string topic, string setting, string? actual, string expected);

    [LoggerMessage(8064, LogLevel.Warning,
        "The topology of {ApplicationId} does not use these topics: {Topics}. If a store or repartition was renamed, restore its name")]
    public static partial void UnusedTopics(ILogger log, string applicationId, string topics);

    [LoggerMessage(8065, LogLevel.Warning,
        "These output topics of {ApplicationId} do not exist: {Topics}. Create them, unless the cluster creates topics automatically")]
    public static partial void MissingOutputTopics(ILogger log, string applicationId, string topics);
}
