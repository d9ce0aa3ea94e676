using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Debezium.Transforms;

internal static partial class TransformLog
{
    [LoggerMessage(EventId = 7650, Message = "Skipped an update of the outbox {Topic}; only inserted rows become events")]
    public static partial void OutboxUpdateSkipped(this ILogger logger, LogLevel level, string topic);

    [LoggerMessage(7651, LogLevel.Warning, "The payload of the outbox event {Id} is written unexpanded, because {Reason}")]
    public static partial void OutboxPayloadNotExpanded(this ILogger logger, string id, string reason);

    [LoggerMessage(7652, LogLevel.Warning, "The records of {Topic} keep their topic, because topic.replacement gives an empty name")]
    public static partial void RouteIsEmpty(this ILogger logger, string topic);
}
