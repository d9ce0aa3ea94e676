using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;

namespace ActorBroker.Connectors.MySql.Values;

/// <summary>Converts the bytes of one value. It returns null for a zero date.</summary>
internal delegate object? CellDecoder(ReadOnlySpan<byte> bytes);

/// <summary>The settings that select among the representations of a type.</summary>
internal sealed record MySqlValueModes(DecimalHandling Decimals, TemporalPrecision Times, bool HasPreciseBigInts, string Binaries);

/// <summary>How a column's values become those of a field.</summary>
/// <param name="FromText">Converts a value of a query's result.</param>
/// <param name="Bind">Returns the decoder for the binlog, or null if the table map has a different type.</param>
internal sealed record MySqlMapping(ConnectSchema Schema, CellDecoder FromText, Func<StoredColumn, CellDecoder?> Bind)
{
    /// <summary>Marks a date such as 1985-06-00, which no field can hold.</summary>
    public static readonly object PartialDate = new();

    /// <summary>Gets the conversion of <see cref="MySqlColumn.Default"/>, if it differs from <see cref="FromText"/>.</summary>
    public CellDecoder? FromDefault { get; init; }

    /// <summary>Gets what replaces a zero date in a required field.</summary>
    public object? Epoch { get; init; }

    /// <summary>Returns null for an unknown type.</summary>
    public static MySqlMapping? Of(MySqlColumn column, MySqlValueModes modes) => column.Type.Kind switch
    {
        MySqlTypeKind.Unknown => null,
        <= MySqlTypeKind.Bit => MySqlNumberMappings.Of(column, modes),
        <= MySqlTypeKind.Year => MySqlTimeMappings.Of(column, modes.Times),
        _ => MySqlStringMappings.Of(column, modes),
    };

    public static ConnectSchema Named(ConnectSchema schema, string name) => schema with { Name = "io.debezium." + name, Version = 1 };

    public static Func<StoredColumn, CellDecoder?> When(StoredType type, CellDecoder decoder) => stored =>
        stored.Type == type ? decoder : null;
}
