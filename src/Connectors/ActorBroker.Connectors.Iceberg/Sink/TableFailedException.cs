using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>A table has lost its uncommitted rows for a reason that is not an outage, and other tables can continue.</summary>
internal sealed class TableFailedException(TableName table, Exception cause) : Exception($"Table {table}: {cause.Message}", cause)
{
    public static bool IsCause(Exception error) => error is IOException or InvalidDataException or NotSupportedException
        or UnauthorizedAccessException or PermanentConnectException or ConnectDataException;
}
