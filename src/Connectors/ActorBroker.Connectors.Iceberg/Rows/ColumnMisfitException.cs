using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Rows;

/// <summary>The cause of a <see cref="ConnectDataException"/> for a value that a wider column might hold.</summary>
internal sealed class ColumnMisfitException(string path, IcebergField column, ConnectData value) : Exception($"The column is {path}.")
{
    public IcebergField Column => column;

    public ConnectData Value => value;
}
