using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connectors.Http.Elasticsearch;

/// <summary>Writes a record's value as a JSON document on one line.</summary>
internal sealed class SearchDocumentWriter(ElasticsearchOptions options, bool isDataStream)
{
    private const string TimestampField = "@timestamp";

    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly ConnectJsonWriter scalars = new();
    private bool isMapped;
    private IndexFields? fields;

    /// <summary>Gets whether the last document has a value that a date or number field needs in another form.</summary>
    public bool DependsOnMapping { get; private set; }

    /// <param name="isMapped">Whether the document must match <see cref="SearchMapping"/>.</param>
    /// <param name="fields">The typed fields of the index, if they are known.</param>
    public byte[] Write(ConnectData value, long? timestamp, bool isMapped, IndexFields? fields)
    {
        (this.isMapped, this.fields, DependsOnMapping) = (isMapped, fields is { IsEmpty: false } ? fields : null, false);
        var members = MembersOf(value);
        if (isDataStream)
        {
            members = members.Where(static member => member.Name != TimestampField).Append((TimestampField, TimestampOf(value, timestamp)));
        }

        buffer.ResetWrittenCount();
        using var json = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        WriteObject(json, members, "");
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    private static IEnumerable<(string Name, ConnectData Data)> MembersOf(ConnectData data) => data.Value is ConnectStruct row
        ? row.Schema.Fields.Select((field, index) => (field.Name, new ConnectData(field.Schema, row.Get(index))))
        : ((ConnectMap)data.Value!).Select(entry => (JavaText.Of(entry.Key), new ConnectData(data.Schema?.ValueSchema, entry.Value)));

    /// <summary>Returns a date or timestamp as every date field reads it. The infinities become the ends of the years 1 to 9999.</summary>
    private static ConnectData ToDate(ConnectData data)
    {
        var micros = LogicalTypes.ToMicros(data.Schema!, data.Value!);
        var time = micros == long.MaxValue ? DateTime.MaxValue : micros == long.MinValue ? DateTime.MinValue
            : EpochMicros.FitsDateTime(micros) ? EpochMicros.ToDateTime(micros) : (DateTime?)null;
        var pattern = LogicalTypes.KindOf(data.Schema) == LogicalKind.Date ? "yyyy-MM-dd" : "yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'";
        return new(null, time?.ToString(pattern, CultureInfo.InvariantCulture) ?? (object)EpochMicros.FloorDivide(micros, 1000));
    }

    /// <summary>Returns whether a date field would misread or reject the value as it is.</summary>
    private static bool NeedsDateForm(ConnectData data) => data.Value is not (null or ConnectInstant)
        && LogicalTypes.KindOf(data.Schema).HasDate()
        && data.Schema!.Name switch
        {
            DebeziumNames.Timestamp => EpochMicros.IsInfinite(LogicalTypes.ToMicros(data.Schema, data.Value)),
            DebeziumNames.ZonedTimestamp => data.Value is "infinity" or "-infinity",
            _ => true,
        };

    private ConnectData TimestampOf(ConnectData value, long? timestamp)
    {
        var found = options.TimestampFields is [] ? new(null, timestamp) : options.TimestampFields
            .Select(name => MembersOf(value).FirstOrDefault(member => member.Name == name).Data)
            .FirstOrDefault(static data => data.Value is not null);
        return NeedsDateForm(found)
            ? ToDate(found)
            : new(null, found.Value ?? throw new ConnectDataException("The record has no timestamp. Check data.stream.timestamp.field."));
    }

    private ConnectData ForMapping(ConnectData data, string path)
    {
        if (data.Schema?.Name is null || data.Value is null)
        {
            return data;
        }

        var kind = LogicalTypes.KindOf(data.Schema);
        var isDate = NeedsDateForm(data) || (!isMapped && data.Schema.LogicalType == ConnectLogicalType.Date);
        DependsOnMapping |= isDate || kind == LogicalKind.VariableDecimal;
        return isDate && fields?.IsDate(path) is true ? ToDate(data)
            : kind == LogicalKind.VariableDecimal && fields?.IsNumber(path) is true ? new(null, LogicalTypes.ToDecimal(data.Value))
            : data;
    }

    private void WriteObject(Utf8JsonWriter json, IEnumerable<(string Name, ConnectData Data)> members, string path)
    {
        json.WriteStartObject();
        foreach (var (name, data) in members)
        {
            json.WritePropertyName(name);
            WriteValue(json, data, fields is null || path is "" ? name : $"{path}.{name}");
        }

        json.WriteEndObject();
    }

    private void WriteValue(Utf8JsonWriter json, ConnectData data, string path)
    {
        data = ForMapping(data, path);
        switch (data.Value)
        {
            case null:
                json.WriteNullValue();
                break;
            case ConnectMap map when data.Schema is { KeySchema: { } keys } && (keys.Type != ConnectType.String || !options.CompactMaps):
                json.WriteStartArray();
                foreach (var (key, value) in map.Entries)
                {
                    WriteObject(json, [("key", new(keys, key)), ("value", new(data.Schema.ValueSchema, value))], path);
                }

                json.WriteEndArray();
                break;
            case ConnectStruct or ConnectMap:
                WriteObject(json, MembersOf(data), path);
                break;
            case IReadOnlyList<object?> items:
                json.WriteStartArray();
                foreach (var item in items)
                {
                    WriteValue(json, new(data.Schema?.ValueSchema, item), path);
                }

                json.WriteEndArray();
                break;
            case ConnectDecimal number:
                WriteValue(json, new(null, number.ToDouble()), path);
                break;
            case ConnectInstant instant when isMapped || data.Schema is null:
                json.WriteNumberValue(instant.Milliseconds); // A date field would take a number of days for milliseconds.
                break;
            default:
                // Utf8JsonWriter writes 1.0 as 1, which a dynamic mapping would turn into an integer field.
                json.WriteRawValue(scalars.Payload(data), skipInputValidation: true);
                break;
        }
    }
}
