using Microsoft.Extensions.Logging;

namespace ActorBroker.Mqtt.Core;

/// <summary>The log events of MQTT.</summary>
internal static partial class MqttTrace
{
    public const string Category = "ActorBroker.Mqtt";

    private const int MaxQuoted = 200;

    /// <summary>Shortens a client's text, and keeps it from breaking a line or a terminal.</summary>
    public static string Quote(string text) =>
        $"'{string.Concat(text.Take(MaxQuoted).Select(static one => char.IsControl(one) ? ' ' : one))}'";

    [LoggerMessage(7800, LogLevel.Information, "Closed the MQTT connection of client {Client} from {Address}: {Reason}")]
    public static partial void ConnectionClosed(ILogger logger, string client, string address, string reason);

    [LoggerMessage(7801, LogLevel.Error, "The MQTT connection of client {Client} failed")]
    public static partial void ConnectionFailed(ILogger logger, string client, Exception error);

    [LoggerMessage(7802, LogLevel.Warning, "Rejected a message of MQTT client {Client}: {Reason}. Further ones are only counted")]
    public static partial void PublishRejected(ILogger logger, string client, string reason);

    [LoggerMessage(7803, LogLevel.Information, "This node coordinates the MQTT sessions, and has loaded {Count} in {Milliseconds} ms")]
    public static partial void Coordinating(ILogger logger, int count, long milliseconds);

    [LoggerMessage(7804, LogLevel.Information, "This node has stopped writing to {Topic}: {Reason}")]
    public static partial void Resigned(ILogger logger, string topic, string reason);

    [LoggerMessage(7805, LogLevel.Warning, "Node {Node} is lost. Its {Count} MQTT connections count as closed, and their wills are due")]
    public static partial void NodeLost(ILogger logger, int node, int count);

    [LoggerMessage(7806, LogLevel.Warning, "Offsets {From} to {To} of {Partition} were deleted before MQTT subscribers had read them")]
    public static partial void RecordsLost(ILogger logger, long from, long to, string partition);

    [LoggerMessage(7807, LogLevel.Warning,
        "The topic of {Partition} was replaced, restored or truncated. MQTT sessions lose waiting messages from offset {Offset} on")]
    public static partial void StreamReplaced(ILogger logger, string partition, long offset);

    [LoggerMessage(7808, LogLevel.Warning, "Dropped the will of MQTT client {Client}: {Reason}")]
    public static partial void WillDropped(ILogger logger, string client, string reason);

    [LoggerMessage(7809, LogLevel.Warning, "Skipped the record {Key} of {Topic}, which is not valid MQTT state: {Reason}")]
    public static partial void InvalidState(ILogger logger, string key, string topic, string reason);

    [LoggerMessage(7810, LogLevel.Warning, "Removed the subscription {Filter} of MQTT client {Client}, which is not permitted any more")]
    public static partial void SubscriptionRevoked(ILogger logger, string filter, string client);

    [LoggerMessage(7811, LogLevel.Information, "Refused the WebSocket request from {Address}: {Reason}")]
    public static partial void HandshakeRefused(ILogger logger, string address, string reason);

    [LoggerMessage(7812, LogLevel.Error, "An actor of the MQTT sessions failed; closing its {Count} connections")]
    public static partial void ShareFailed(ILogger logger, int count, Exception error);

    [LoggerMessage(7813, LogLevel.Error, "The coordinator of the MQTT sessions failed; loading them again from {Topic}")]
    public static partial void CoordinatorFailed(ILogger logger, string topic, Exception error);

    [LoggerMessage(7814, LogLevel.Error, "Failed to serve an operator's request about the MQTT sessions")]
    public static partial void QueryFailed(ILogger logger, Exception error);

    [LoggerMessage(7815, LogLevel.Warning,
        "MQTT messages in {Partition} follow records that cannot be read. For a minute, they can overtake those in that other partition")]
    public static partial void OrderSuspended(ILogger logger, string partition);
}
