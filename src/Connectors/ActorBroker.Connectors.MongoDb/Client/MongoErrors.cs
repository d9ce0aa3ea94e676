using System.Net.Sockets;
using System.Text.RegularExpressions;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connectors.MongoDb.Client;

/// <summary>The server would accept the position, but it belongs to another history.</summary>
internal sealed class OplogMismatchException(string message) : Exception(message);

/// <summary>Classifies the driver's exceptions and the server's error codes.</summary>
internal static partial class MongoErrors
{
    public const int Unauthorized = 13;
    public const int NamespaceExists = 48;
    public const int InvalidOptions = 72;
    public const int DuplicateKey = 11000;

    /// <summary>Returns whether the operation can succeed after an election, a restart or a network outage.</summary>
    public static bool IsTransient(Exception error) => error switch
    {
        MongoAuthenticationException => error.InnerException is { } cause && IsTransient(cause),
        MongoConnectionException or MongoConnectionPoolPausedException or MongoWaitQueueFullException or MongoCursorNotFoundException
            or MongoNotPrimaryException or MongoNodeIsRecoveringException or MongoExecutionTimeoutException or MongoWriteConcernException
            or TimeoutException or IOException or SocketException or DnsClient.DnsResponseException => true,
        ClientBulkWriteException bulk => bulk.InnerException is { } cause ? IsTransient(cause)
            : IsTransient(bulk.WriteConcernErrors is [var concern, ..]
                ? (concern.Result.GetValue("writeConcernError", null) as BsonDocument)?.GetValue("code", 0).ToInt32() ?? 0
                : bulk.WriteErrors.Values.FirstOrDefault()?.Code ?? 0),
        MongoBulkWriteException bulk => IsTransient(bulk.WriteConcernError?.Code ?? (bulk.WriteErrors is [var first, ..] ? first.Code : 0)),
        MongoCommandException command => IsTransient(command.Code) || command.HasErrorLabel("ResumableChangeStreamError")
            || command.HasErrorLabel("RetryableWriteError") || command.HasErrorLabel("RetryableError"),
        _ => false,
    };

    /// <summary>The codes of unreachable hosts, elections, shutdowns, timeouts, lost cursors and stale routing.</summary>
    public static bool IsTransient(int code) => code is 6 or 7 or 24 or 43 or 50 or 63 or 64 or 89 or 91 or 112 or 133 or 134 or 136 or 150
        or 175 or 189 or 202 or 211 or 234 or 237 or 262 or 9001 or 10107 or 11600 or 11601 or 11602 or 13388 or 13435 or 13436;

    /// <summary>Returns whether a write error is the record's, and not that of an outage, a privilege, a full disk or a quota.</summary>
    public static bool IsCausedByWrite(int code) =>
        !IsTransient(code) && code is not (Unauthorized or 371 or 8000 or 12501 or 14031 or 16500);

    /// <summary>ChangeStreamFatalError and ChangeStreamHistoryLost: the oplog does not have the position.</summary>
    public static bool IsHistoryLost(Exception error) => error is MongoCommandException { Code: 280 or 286 } or OplogMismatchException;

    /// <summary>
    /// Returns whether the server cannot read at a past time: it no longer has that state or its routing, or it is older than 5.0,
    /// for which the driver rejects the session.
    /// </summary>
    public static bool IsSnapshotUnavailable(Exception error) =>
        error is MongoCommandException { Code: InvalidOptions or 239 or 246 or 250 }
        || (error is MongoClientException && error.Message.StartsWith("Snapshot reads require", StringComparison.Ordinal));

    /// <summary>BSONObjectTooLarge.</summary>
    public static bool IsTooLarge(Exception error) => error is MongoCommandException { Code: 10334 };

    /// <summary>Returns the cause, without the stack traces and the cluster's state that the driver puts into messages.</summary>
    public static string Describe(Exception error) => error switch
    {
        TimeoutException when error.Message.Contains("selecting a server", StringComparison.Ordinal) => "No suitable server responded. "
            + (InnerCause().Matches(error.Message) is [.., var cause]
                ? cause.Groups[1].Value.Trim()
                : "Check the hosts, the replica set's name, and that it has a primary."),
        MongoConnectionException { InnerException: { } cause } => $"{error.Message} {cause.GetBaseException().Message}",
        ClientBulkWriteException bulk =>
            (bulk.InnerException ?? (bulk.WriteConcernErrors is [var concern, ..] ? concern : null)) is { } cause
                ? Describe(cause)
                : bulk.WriteErrors.Values.FirstOrDefault()?.Message ?? error.Message,
        _ => error.Message,
    };

    [GeneratedRegex(@"---> [\w.]+(?: \([^)]*\))?: ([^\r\n]+)")]
    private static partial Regex InnerCause();
}
