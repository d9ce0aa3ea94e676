using System.Collections.Immutable;

namespace ActorBroker.Sql.Queries;

/// <param name="Timestamp">Milliseconds since the Unix epoch.</param>
/// <param name="IsUserError">Whether the data, a permission or a limit is the cause.</param>
internal sealed record SqlQueryError(long Timestamp, string Message, bool IsUserError);

/// <summary>A snapshot of a query on one node, or on all of them.</summary>
internal sealed record SqlQueryStatus
{
    public const string Running = "RUNNING";
    public const string Paused = "PAUSED";
    public const string Failed = "ERROR";
    public const string Unresponsive = "UNRESPONSIVE";

    public required string Id { get; init; }

    public string Text { get; init; } = "";

    public bool IsPersistent { get; init; }

    public string Principal { get; init; } = "";

    public string State { get; init; } = Running;

    /// <summary>Gets the number of input offsets that are not committed yet; null if it is unknown.</summary>
    public long? Lag { get; init; }

    public long FailedRecords { get; init; }

    public long StateBytes { get; init; }

    /// <summary>Gets the query's state on each node that runs it.</summary>
    public IReadOnlyDictionary<int, string> Nodes { get; init; } = ImmutableDictionary<int, string>.Empty;

    public IReadOnlyList<SqlQueryError> Errors { get; init; } = [];

    public IReadOnlyDictionary<string, string> Properties { get; init; } = ImmutableDictionary<string, string>.Empty;

    public string? ApplicationId { get; init; }
}
