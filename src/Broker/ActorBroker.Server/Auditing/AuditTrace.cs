using System.Net;
using ActorBroker.Server.Access;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Auditing;

/// <summary>What was refused to whom, and what becomes of the audit. Ids: 1600.</summary>
internal static partial class AuditTrace
{
    [LoggerMessage(1600, LogLevel.Information,
        "{Principal} at {Host} (client id {ClientId}) may not {Operation} {Resource}, requested through {Api}: {Reason}. To allow "
        + "it: {Command}")]
    public static partial void Refused(ILogger logger, string principal, string host, string? clientId, AclOperation operation,
        string resource, string api, string reason, string command);

    [LoggerMessage(1601, LogLevel.Information,
        "{Principal} at {Host} was denied {Operation} on {Resource} {Count} more times within {Seconds:F0} s")]
    public static partial void RefusedAgain(ILogger logger, string principal, string host, AclOperation operation, string resource, long count, double seconds);

    [LoggerMessage(1602, LogLevel.Warning, "suppressed {Count} further authorization denials of other kinds")]
    public static partial void RefusedOthers(ILogger logger, long count);

    [LoggerMessage(1603, LogLevel.Warning, "failed to write the audit log to {Target}; retrying: {Reason}")]
    public static partial void Failed(ILogger logger, string target, string reason);

    [LoggerMessage(1604, LogLevel.Warning,
        "the audit log in {Target} is missing {Count} lines, which were dropped while it was not accepting writes")]
    public static partial void Dropped(ILogger logger, string target, long count);

    [LoggerMessage(1605, LogLevel.Information, "{Principal} at {Host} was denied {Operation} on {Resource} ({Api}): {Reason}")]
    public static partial void DeniedByRule(
        ILogger logger, string principal, IPAddress host, AclOperation operation, string resource, string api, string reason);
}
