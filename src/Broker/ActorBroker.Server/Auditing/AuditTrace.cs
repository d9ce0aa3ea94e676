using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Auditing;

/// <summary>What was refused to whom, and what becomes of the audit. Ids: 1600.</summary>
internal static partial class AuditTrace
{
    [LoggerMessage(1600, LogLevel.Information, "{Principal} at {Host} (client id {ClientId}) may not {Operation} {Resource}, asked for by {Api}: {Reason}. To allow it: {Command}")]
    public static partial void Refused(ILogger logger, string principal, string host, string? clientId, AclOperation operation, string resource, ApiKey api, string reason, string command);

    [LoggerMessage(1601, LogLevel.Information, "{Principal} at {Host} was refused {Operation} on {Resource} {Count} more times within {Seconds:F0} s")]
    public static partial void RefusedAgain(ILogger logger, string principal, string host, AclOperation operation, string resource, long count, double seconds);

    [LoggerMessage(1602, LogLevel.Warning, "{Count} refusals of many other kinds were counted and not told")]
    public static partial void RefusedOthers(ILogger logger, long count);

    [LoggerMessage(1603, LogLevel.Warning, "the audit cannot be written to {Target}, and is tried again: {Reason}")]
    public static partial void Failed(ILogger logger, string target, string reason);

    [LoggerMessage(1604, LogLevel.Warning, "the audit in {Target} lacks {Count} lines, which were dropped while it could not take them")]
    public static partial void Dropped(ILogger logger, string target, long count);
}
