using Microsoft.Extensions.Logging;

namespace ActorBroker.Azure.Nodes;

/// <summary>The log events of AMQP 1.0 connections.</summary>
internal static partial class AzureTrace
{
    public const string Category = "ActorBroker.Azure";

    [LoggerMessage(8970, LogLevel.Information, "Closing AMQP 1.0 connection {Connection}: {Reason}")]
    public static partial void Closing(ILogger logger, string connection, string reason);

    [LoggerMessage(8971, LogLevel.Information, "Detaching a link of AMQP 1.0 connection {Connection} with {Condition}: {Reason}")]
    public static partial void Detaching(ILogger logger, string connection, string condition, string reason);

    [LoggerMessage(8972, LogLevel.Error, "An operation of AMQP 1.0 connection {Connection} failed unexpectedly")]
    public static partial void Failed(ILogger logger, string connection, Exception error);

    [LoggerMessage(8973, LogLevel.Information, "Rejected a token of AMQP 1.0 connection {Connection}: {Reason}")]
    public static partial void TokenRejected(ILogger logger, string connection, string reason);
}
