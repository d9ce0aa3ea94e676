using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Connectors.Http.Elasticsearch;

/// <summary>Writes a record's value as a JSON document on one line.</summary>
internal sealed class SearchDocumentWriter(ElasticsearchOptions options, bool isDataStream)
{
    private const string TimestampField = "@timestamp";

    private readonly ArrayBufferWriter<byte> buffer = new();
    private readonly ConnectJsonWriter scalars = new();
    private bool isMapped;

    /// <param name="isMapped">Whether the document must match <see cref="SearchMapping"/>.</param>
    public byte[] Write(ConnectRecord record, bool isMapped)
    {
        this.isMapped = isMapped;
        var members = MembersOf(record.Value);
        if (isDataStream)
        {
            members = members.Where(static member => member.Name != TimestampField).Append((TimestampField, TimestampOf(record)));
        }

        buffer.ResetWrittenCount();
        using var json = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        WriteObject(json, members);
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    private static IEnumerable<(string Name, ConnectData Data)> MembersOf(ConnectData data) => data.Value is ConnectStruct fields
        ? fields.Schema.Fields.Select((field, index) => (field.Name, new ConnectData(field.Schema, fields[index])))
        : ((ConnectMap)data.Value!).Select(entry => (JavaText.Of(entry.Key), new ConnectData(data.Schema?.ValueSchema, entry.Value)));

    private ConnectData TimestampOf(ConnectRecord record)
    {
        var value = options.TimestampFields is [] ? record.Timestamp : options.TimestampFields
            .Select(name => MembersOf(record.Value).FirstOrDefault(member => member.Name == name).Data.Value)
            .FirstOrDefault(static found => found is not null);
        return new(null, value ?? throw new ConnectDataException("The record has no timestamp. Check data.stream.timestamp.field."));
    }

    private void WriteObject(Utf8JsonWriter json, IEnumerable<(string Name, ConnectData Data)> members)
    {
        json.WriteStartObject();
        foreach (var (name, data) in members)
        {
            json.WritePropertyName(name);
            WriteValue(json, data);
        }

        json.WriteEndObject();
    }

    private void WriteValue(Utf8JsonWriter json, ConnectData data)
    {
        switch (data.Value)
        {
            case null:
                json.WriteNullValue();
                break;
            case ConnectMap map when data.Schema is { KeySchema: { } keys } && (keys.Type != ConnectType.String || !options.CompactMaps):
                json.WriteStartArray();
                foreach (var (key, value) in map.Entries)
                {
                    WriteObject(json, [("key", new(keys, key)), ("value", new(data.Schema.ValueSchema, value))]);
                }

                json.WriteEndArray();
                break;
            case ConnectStruct or ConnectMap:
                WriteObject(json, MembersOf(data));
                break;
            case IReadOnlyList<object?> items:
                json.WriteStartArray();
                foreach (var item in items)
                {
                    WriteValue(json, new(data.Schema?.ValueSchema, item));
                }

                json.WriteEndArray();
                break;
            case ConnectDecimal number:
                WriteValue(json, new(null, number.ToDouble()));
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
