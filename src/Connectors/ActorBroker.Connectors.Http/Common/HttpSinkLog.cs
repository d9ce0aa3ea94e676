using ActorBroker.Connect;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Http.Common;

internal static partial class HttpSinkLog
{
    [LoggerMessage(7600, LogLevel.Warning, "Skipped offset {Offset} of {Partition}: {Reason}")]
    public static partial void RecordSkipped(this ILogger logger, long offset, SinkPartition partition, string reason);

    [LoggerMessage(7601, LogLevel.Warning, "Overwriting {Count} documents whose versions exceed their offsets in {Partition}. "
        + "The topic was recreated, keys moved between partitions, or the offsets were rewound")]
    public static partial void OverwritingDocuments(this ILogger logger, int count, SinkPartition partition);

    [LoggerMessage(7602, LogLevel.Warning, "Retrying a request to the search cluster: {Reason}")]
    public static partial void RetryingSearchRequest(this ILogger logger, string reason);

    [LoggerMessage(7603, LogLevel.Warning, "The document for offset {Offset} of {Partition} is new, and lacks a large value that the "
        + "source did not send. Set REPLICA IDENTITY FULL on the source table, and update the row")]
    public static partial void IncompleteDocumentCreated(this ILogger logger, long offset, SinkPartition partition);
}
