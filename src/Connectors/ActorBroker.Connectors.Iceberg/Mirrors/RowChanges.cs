using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Settings;

namespace ActorBroker.Connectors.Iceberg.Mirrors;

internal enum RowOperation
{
    Insert,
    Update,
    Delete,
}

/// <summary>Reads what a record does to its row in a mirror.</summary>
internal sealed class RowChanges(IcebergSinkOptions options)
{
    private readonly string[] path = options.CdcField.Split('.', StringSplitOptions.RemoveEmptyEntries);

    public UnavailableValue Placeholder { get; } = new(options.Placeholder);

    /// <exception cref="ConnectDataException">The record's operation is missing or unknown.</exception>
    public RowOperation OperationOf(ConnectData value) => value.Value is null ? RowOperation.Delete
        : path is [] ? RowOperation.Update
        : ColumnValues.NameOf(RecordFields.Find(value, path).Value).ToUpperInvariant() switch
        {
            "I" or "C" or "R" or "INSERT" or "CREATE" or "READ" => RowOperation.Insert,
            "U" or "UPDATE" => RowOperation.Update,
            "D" or "DELETE" => RowOperation.Delete,
            "" when options.Upserts => RowOperation.Update,
            _ => throw new ConnectDataException($"The field {options.CdcField} is not I, U or D. Check {IcebergSinkOptions.CdcSetting}."),
        };
}
