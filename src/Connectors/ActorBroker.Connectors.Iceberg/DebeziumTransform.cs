using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Iceberg;

internal sealed class DebeziumTransformOptions
{
    [Setting("cdc.target.pattern", "The value of _cdc.target, with the placeholders {db} and {table}.")]
    public string TargetPattern { get; init; } = "";

    [Setting("array.encoding", "With document, MongoDB's arrays become structs with the fields _0, _1 and so on, of any types.",
        OneOf = ["array", "document"])]
    public string ArrayEncoding { get; init; } = "array";
}

/// <summary>Turns a change event into its row, with the operation and the source in the field <c>_cdc</c>.</summary>
[Plugin("org.apache.iceberg.connect.transforms.DebeziumTransform", "io.tabular.iceberg.connect.transforms.DebeziumTransform")]
internal sealed class DebeziumTransform : Transform<DebeziumTransformOptions>
{
    private const string Cdc = "_cdc";
    private const int MaxSchemas = 1000;

    private static readonly ConnectField[] Metadata =
    [
        new("op", ConnectSchema.String), new("ts", ConnectSchema.Timestamp), new("offset", ConnectSchema.Int64.Optional()),
        new("source", ConnectSchema.String), new("target", ConnectSchema.String),
    ];

    private readonly Dictionary<(ConnectSchema Row, ConnectSchema? Key), ConnectSchema> schemas = [];
    private DocumentChanges? documents;

    public override ConnectRecord? Apply(ConnectRecord record)
    {
        if (record.Value.Value is not { } envelope)
        {
            return documents?.ParseTombstone(record) ?? record;
        }

        var code = Member(envelope, "op") as string
            ?? throw new ConnectDataException("The value is not a change event: it has no field op.");
        var (row, source) = (Member(envelope, code == "d" ? "before" : "after"), Member(envelope, "source"));
        var database = Member(source, "schema") as string ?? Member(source, "db") as string;
        var table = Member(source, "table") as string ?? Member(source, "collection") as string;
        if (row is string or null && code != "t" && Member(source, "collection") is string)
        {
            documents ??= new(Options.ArrayEncoding == "document", Context.Logger);
            if (documents.Parse(record, code, row as string) is not { } parsed)
            {
                return null;
            }

            record = parsed;
            row = parsed.Value.Value;
        }

        if (row is not (ConnectStruct or ConnectMap) || database is null || table is null || Member(envelope, "ts_ms") is not long timeMs)
        {
            throw new ConnectDataException(
                $"The change event with the operation '{code}' has no row, table or time. Filter such events out.");
        }

        var operation = code switch { "u" => "U", "d" => "D", _ => "I" };
        var target = (Options.TargetPattern == "" ? "{db}.{table}" : Options.TargetPattern)
            .Replace("{db}", database, StringComparison.Ordinal).Replace("{table}", table, StringComparison.Ordinal);
        if (row is ConnectStruct typed)
        {
            var schema = SchemaOf(typed.Schema, record.Key.Schema);
            object?[] values = [operation, new ConnectInstant(timeMs), record.Offset, $"{database}.{table}", target, record.Key.Value];
            var cdc = schema.Fields[^1].Schema;
            var change = new ConnectStruct(cdc, values[..cdc.Fields.Length]);
            return record with { Value = new ConnectStruct(schema, [.. typed.Values, change]) };
        }

        var metadata = new ConnectMap(6) { ["op"] = operation, ["ts"] = timeMs, ["source"] = $"{database}.{table}", ["target"] = target };
        if (record.Offset is not null)
        {
            metadata["offset"] = record.Offset;
        }

        if (record.Key.Value is ConnectMap key)
        {
            metadata["key"] = key;
        }

        var map = ((ConnectMap)row).Copy();
        map[Cdc] = JavaHashOrder.Apply(metadata);
        return record with { Value = new(null, map) };
    }

    private static object? Member(object? value, string name) =>
        value is ConnectMap map ? map[name] : value is ConnectStruct row && row.Schema.IndexOf(name) >= 0 ? row[name] : null;

    private ConnectSchema SchemaOf(ConnectSchema row, ConnectSchema? key)
    {
        if (!schemas.TryGetValue((row, key), out var schema))
        {
            if (schemas.Count == MaxSchemas)
            {
                schemas.Clear();
            }

            var cdc = ConnectSchema.Struct(key is null ? Metadata : [.. Metadata, new("key", key)]);
            schemas[(row, key)] = schema = ConnectSchema.Struct([.. row.Fields, new(Cdc, cdc)]) with
            {
                Name = row.Name, Version = row.Version, Doc = row.Doc, Parameters = row.Parameters,
            };
        }

        return schema;
    }
}
