using Microsoft.Extensions.Logging;

namespace ActorBroker.Amqp.Channels;

/// <summary>The log events of AMQP connections.</summary>
internal static partial class AmqpTrace
{
    public const string Category = "ActorBroker.Amqp";

    [LoggerMessage(8940, LogLevel.Debug, "AMQP connection {Connection} opened vhost {VirtualHost} as {Principal}")]
    public static partial void Opened(ILogger logger, string connection, string virtualHost, string principal);

    [LoggerMessage(8941, LogLevel.Information, "Closing AMQP connection {Connection}: {Reason}")]
    public static partial void Closing(ILogger logger, string connection, string reason);

    [LoggerMessage(8942, LogLevel.Information, "Closing channel {Channel} of AMQP connection {Connection}: {Reason}")]
    public static partial void ChannelFailed(ILogger logger, int channel, string connection, string reason);

    [LoggerMessage(8943, LogLevel.Error, "AMQP connection {Connection} failed unexpectedly")]
    public static partial void ConnectionFailed(ILogger logger, string connection, Exception error);

    [LoggerMessage(8944, LogLevel.Warning,
        "Failed to store a message from channel {Channel} of AMQP connection {Connection}: {Reason}. Further failures are not logged")]
    public static partial void PublishFailed(ILogger logger, int channel, string connection, string? reason);

    [LoggerMessage(8945, LogLevel.Warning,
        "AMQP connection {Connection} received a message without some of its headers, because they exceed the frame size or their "
        + "names exceed 255 bytes. The header x-omitted-headers marks such messages, and further ones are not logged")]
    public static partial void HeadersOmitted(ILogger logger, string connection);

    [LoggerMessage(8946, LogLevel.Warning, "AMQP connection {Connection} is blocked, because its queues are not storing its messages")]
    public static partial void Blocked(ILogger logger, string connection);
}
