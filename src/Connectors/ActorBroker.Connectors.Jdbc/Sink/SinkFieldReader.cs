using ActorBroker.Connect;
using ActorBroker.Connect.Data.Evolution;

namespace ActorBroker.Connectors.Jdbc.Sink;

internal readonly record struct JdbcField(string Name, ConnectSchema? Schema, object? Value);

/// <summary>Picks the fields that a record writes.</summary>
internal sealed class SinkFieldReader(JdbcSinkOptions options)
{
    private static readonly string[] KafkaColumns = ["__connect_topic", "__connect_partition", "__connect_offset"];

    private readonly List<JdbcField> scratch = [];

    /// <summary>Gets the fields of the last record, starting with the key's.</summary>
    public List<JdbcField> Fields { get; } = [];

    public int KeyCount { get; private set; }

    /// <summary>Gets whether the last record is a row or a document from a change event.</summary>
    public bool IsChange { get; private set; }

    /// <inheritdoc cref="ConnectRecord.IsWholeRow"/>
    public bool IsWholeRow { get; private set; }

    /// <exception cref="ConnectDataException">The record does not fit the settings.</exception>
    public void Read(SinkRecord record)
    {
        var value = record.Record.Value;
        if (value.Value is null && !options.DeletesRows)
        {
            throw new ConnectDataException("The value is null. Set delete.enabled=true and pk.mode=record_key, or filter out tombstones.");
        }

        IsWholeRow = record.Record.IsWholeRow && value.Value is not null;
        IsChange = IsWholeRow || (value.Schema ?? record.Record.Key.Schema) is { IsChangeEvent: true };
        Fields.Clear();
        ReadKey(record);
        KeyCount = Fields.Count;
        if (options.KeyMode != JdbcKeyMode.None && (KeyCount == 0 || Fields.Exists(static field => field.Value is null)))
        {
            throw new ConnectDataException("The primary key is empty, or one of its fields is null. Check pk.mode and pk.fields.");
        }

        if (value.Value is null)
        {
            return;
        }

        foreach (var field in Expand(value))
        {
            if (options.IncludedFields.Count > 0 && !options.IncludedFields.Contains(field.Name))
            {
                continue;
            }

            if (!IsKey(field.Name))
            {
                Fields.Add(field);
            }
            else if (IsWholeRow && field is { Name: "id", Value: not null } && options.KeyMode == JdbcKeyMode.RecordKey
                && CanonicalText.Of(field.Schema, field.Value) != CanonicalText.Of(Fields[0].Schema, Fields[0].Value))
            {
                // The key calls the document's _id "id", and the document has another field of that name.
                Fields.Add(field with { Name = "document_id" });
            }
        }

        if (Fields.Count == 0)
        {
            throw new ConnectDataException("The record has no fields to write. Check fields.whitelist.");
        }
    }

    private bool IsKey(string name) => Fields.FindIndex(0, KeyCount, key => key.Name == name) >= 0;

    private void ReadKey(SinkRecord record)
    {
        var (key, names) = (record.Record.Key, options.KeyFields);
        switch (options.KeyMode)
        {
            case JdbcKeyMode.Kafka:
                // A transform can merge topics, and then only the original position is unique.
                names = names.Count > 0 ? names : KafkaColumns;
                Fields.Add(new(names[0], ConnectSchema.String, record.Origin.Topic));
                Fields.Add(new(names[1], ConnectSchema.Int32, record.Origin.Partition));
                Fields.Add(new(names[2], ConnectSchema.Int64, record.Offset));
                break;
            case JdbcKeyMode.RecordKey when key.Value is null:
                throw new ConnectDataException("The record has no key, which pk.mode=record_key needs.");
            case JdbcKeyMode.RecordKey when key.Value is not (ConnectStruct or ConnectMap):
                Fields.Add(names is [var column]
                    ? new(column, key.Schema, key.Value)
                    : throw new ConnectDataException("The key is a primitive, so pk.fields must name exactly one column."));
                break;
            case JdbcKeyMode.RecordKey or JdbcKeyMode.RecordValue:
                var all = Expand(options.KeyMode == JdbcKeyMode.RecordKey ? key : record.Record.Value);
                Fields.AddRange(names.Count == 0 ? all : names.Select(name => Find(all, name)));
                break;
        }
    }

    private static JdbcField Find(List<JdbcField> fields, string name) =>
        fields.Find(field => field.Name == name) is { Name: not null } found
            ? found
            : throw new ConnectDataException($"The record has no field '{name}', which pk.fields names.");

    private List<JdbcField> Expand(ConnectData data)
    {
        scratch.Clear();
        switch (data.Value)
        {
            case ConnectStruct row:
                for (var index = 0; index < row.Values.Length; index++)
                {
                    var (name, schema) = row.Schema.Fields[index];
                    scratch.Add(new(name, schema, row.Get(index, options.ReplacesNullWithDefault)));
                }

                break;
            case ConnectMap map when map.All(static entry => entry.Key is string):
                scratch.AddRange(map.Select(entry => new JdbcField((string)entry.Key!, data.Schema?.ValueSchema, entry.Value)));
                break;
            case string text:
                scratch.Add(new(options.StringColumn, data.Schema, text));
                break;
            default:
                throw new ConnectDataException("Expected a struct, a JSON object or a string. Check the converter, or use HoistField.");
        }

        return scratch;
    }
}
