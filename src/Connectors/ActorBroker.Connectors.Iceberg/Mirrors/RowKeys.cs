using System.Buffers;
using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Settings;

namespace ActorBroker.Connectors.Iceberg.Mirrors;

/// <summary>Encodes the key columns of records and of stored rows, so that equal keys have equal bytes.</summary>
internal sealed class RowKeys
{
    public const string Advice = $"Set {IcebergSinkOptions.IdSetting}, or use a key.converter that reads the key's fields.";

    private readonly RowShredder shredder;
    private readonly ArrayBufferWriter<byte> encoded = new();

    /// <exception cref="ConnectDataException">The table has no such columns.</exception>
    public RowKeys(IcebergType schema, string[] names, RowRules rules)
    {
        Names = names;
        Projection = schema.Project(names, rules.Names).Map(static (_, field) => field with { IsRequired = false });
        if (names.Except(Projection.Flatten().Select(static column => column.Path), rules.Names).FirstOrDefault() is { } missing)
        {
            throw new ConnectDataException($"The key's field {missing} is not a column. Set {IcebergSinkOptions.IdSetting}.");
        }

        shredder = new(new(Projection, 0), [], rules);
        if (shredder.Layout.Columns.Find(static column => column.MaxRepetition > 0) is { } repeated)
        {
            throw new ConnectDataException($"The key column {repeated.Path[0]} has a list or a map. Set {IcebergSinkOptions.IdSetting}.");
        }
    }

    public string[] Names { get; }

    public IcebergType Projection { get; }

    /// <summary>Gets the column whose bounds rule files out.</summary>
    public LeafColumn First => shredder.Layout.Columns[0];

    /// <summary>Returns the key columns from the settings or the table's identifier fields; null if each record's key names them.</summary>
    public static string[]? Declared(IcebergSinkOptions options, TableName name, TableMetadata? table)
    {
        var names = (options.ForTable(name, "id-columns") ?? options.IdColumns)
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return names.Length > 0 ? names
            : table?.IdentifierIds.Any() == true
                ? [.. table.Schema.Flatten().IntersectBy(table.IdentifierIds, static one => one.Field.Id).Select(static one => one.Path)]
            : null;
    }

    /// <summary>Returns a record's key with the names of columns. ExtractNewDocumentState calls a document's <c>_id</c> just id.</summary>
    public static ConnectData AsRow(ConnectData key, IEnumerable<string> columns) =>
        key.Value is ConnectStruct { Schema: { Name: null, Fields: [{ Name: "id" } id] } } row && columns.Contains("_id")
            ? new ConnectStruct(ConnectSchema.Struct(id with { Name = "_id" }), [row.Values[0]])
            : key.Value is ConnectMap { Entries: [{ Key: "id" } only] } && columns.Contains("_id")
                ? new(null, new ConnectMap { ["_id"] = only.Value })
                : key;

    public static string[] NamesOf(ConnectData key) => key.Value switch
    {
        null => [],
        ConnectStruct row => [.. row.Schema.Fields.Select(static field => field.Name)],
        ConnectMap map => [.. map.Select(static entry => ColumnValues.NameOf(entry.Key))],
        _ => throw new ConnectDataException($"The record's key does not name the columns that identify its row. {Advice}"),
    };

    /// <summary>Returns the part of a delete that has its key. Transforms may have changed the value, so that comes first.</summary>
    public static ConnectData OfDelete(ConnectData key, ConnectData value, string[] names)
    {
        if (value.Value is not null
            && (key.Value is null || names.Any(name => RecordFields.Find(value, name.Split('.')).Value is not null)))
        {
            return value;
        }

        if (key.Value is not (ConnectStruct or ConnectMap) && names is [var only])
        {
            return new(ConnectSchema.Map(ConnectSchema.String, key.Schema), new ConnectMap { [only] = key.Value });
        }

        return names.Select(static name => name.Split('.')[0]).Except(NamesOf(key), StringComparer.OrdinalIgnoreCase).Any()
            ? throw new ConnectDataException($"The delete lacks one of the key columns {string.Join(", ", names)}. {Advice}")
            : key;
    }

    /// <summary>Returns the key of a row. The bytes are valid until the next call, and all zero if each column is null.</summary>
    public ReadOnlySpan<byte> Encode(ConnectData row)
    {
        shredder.Shred(row);
        encoded.ResetWrittenCount();
        foreach (var column in shredder.Row)
        {
            encoded.Write([Convert.ToByte(!column.Values.IsEmpty)]);
            encoded.Write(column.Values);
        }

        return encoded.WrittenSpan;
    }

    /// <summary>Returns the first column of an encoded key as a <see cref="SingleValue"/>, or null.</summary>
    public byte[]? FirstValueOf(byte[] key) => key[0] == 0 ? null : First.ToSingleValue(
        First.Width > 0 ? key.AsSpan(1, First.Width) : key.AsSpan(1 + sizeof(int), (int)SingleValue.ToInteger(key.AsSpan(1, sizeof(int)))));
}
