using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest.Formats;

/// <summary>Writes consumed records. A field that does not fit its format is null, and its bytes are reported next to it.</summary>
/// <param name="Headers">The format of header values, or null to omit what Confluent omits, such as headers and the timestamp.</param>
internal sealed record RecordJsonWriter(EmbeddedFormat Key, EmbeddedFormat Value, EmbeddedFormat? Headers)
{
    /// <summary>Gets whether a field that does not fit its format throws <see cref="UndecodableRecordException"/> instead.</summary>
    public bool IsStrict { get; init; }

    private PageSchemas? Schemas { get; init; }

    /// <summary>Selects the formats from the query. Keys and headers are text, unless the format is binary.</summary>
    public static RecordJsonWriter From(ServiceRequest request)
    {
        var value = EmbeddedFormat.Resolve(request.Query("format") ?? "string", 400);
        var others = value == EmbeddedFormat.Binary ? value : EmbeddedFormat.Text;
        return new(request.Query("key_format") is { } key ? EmbeddedFormat.Resolve(key, 400) : others, value, others);
    }

    /// <summary>Returns a writer for the given records, with their schemas if a format uses the registry.</summary>
    public async ValueTask<RecordJsonWriter> WithSchemasAsync(RestNode node, ServiceRequest request, IReadOnlyList<ConsumeResult> records)
    {
        if (!Key.UsesRegistry && !Value.UsesRegistry)
        {
            return this;
        }

        var schemas = new PageSchemas(node, request);
        await schemas.LoadAsync(Key.UsesRegistry ? records : [], isKey: true).ConfigureAwait(false);
        await schemas.LoadAsync(Value.UsesRegistry ? records : [], isKey: false).ConfigureAwait(false);
        return this with { Schemas = schemas };
    }

    public void Write(Utf8JsonWriter json, ConsumeResult record, string? receipt = null)
    {
        json.WriteStartObject();
        json.WriteString("topic"u8, record.Partition.Topic);
        WriteField(json, record, "key", record.Key, Key);
        WriteField(json, record, "value", record.Value, Value);
        json.WriteNumber("partition"u8, record.Partition.Partition);
        json.WriteNumber("offset"u8, record.Offset);
        if (Headers is not null)
        {
            json.WriteNumber("timestamp"u8, record.TimestampMs);
            json.WriteStartArray("headers"u8);
            foreach (var header in record.Headers)
            {
                json.WriteStartObject();
                json.WriteString("key"u8, header.Key);
                WriteField(json, record, "value", header.Value, Headers);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }

        if (receipt is not null)
        {
            json.WriteNumber("delivery_count"u8, record.DeliveryCount ?? 1);
            json.WriteString("receipt"u8, receipt);
        }

        json.WriteEndObject();
    }

    /// <summary>Responds with an array of records, or with an object that has the array and the given numbers.</summary>
    public async Task RespondAsync(
        HttpResponse response, List<ConsumeResult> records, (string Name, long Value)[]? envelope = null,
        Func<ConsumeResult, string>? receiptOf = null)
    {
        using var buffer = new BodyBuffer();
        using (var json = buffer.CreateJsonWriter())
        {
            if (envelope is not null)
            {
                json.WriteStartObject();
                json.WritePropertyName("records"u8);
            }

            json.WriteStartArray();
            records.ForEach(record => Write(json, record, receiptOf?.Invoke(record)));
            json.WriteEndArray();
            if (envelope is not null)
            {
                Array.ForEach(envelope, number => json.WriteNumber(number.Name, number.Value));
                json.WriteEndObject();
            }
        }

        await buffer.SendAsync(response, envelope is null ? MediaTypes.Of(Value.Name) : MediaTypes.Json).ConfigureAwait(false);
    }

    private void WriteField(Utf8JsonWriter json, ConsumeResult record, string name, ReadOnlyMemory<byte>? field, EmbeddedFormat format)
    {
        json.WritePropertyName(name);
        if (field is not { } bytes)
        {
            json.WriteNullValue();
        }
        else if ((format.UsesRegistry ? Schemas!.TryWrite(json, record, name == "key", format) : format.TryWrite(json, bytes.Span))
            is { } error)
        {
            if (IsStrict)
            {
                throw new UndecodableRecordException(
                    record, $"Failed to decode the {name} at offset {record.Offset} of {record.Partition}: {error}");
            }

            json.WriteNullValue();
            json.WriteString(name + "_error", error);
            json.WriteBase64String(name + "_base64", bytes.Span);
        }
        else if (format == EmbeddedFormat.Protobuf && Headers is not null && Schemas!.MessageTypeOf(record, name == "key") is { } message)
        {
            json.WriteString(name + "_message_type", message);
        }
    }
}

internal sealed class UndecodableRecordException(ConsumeResult record, string message) : Exception(message)
{
    public ConsumeResult Record => record;
}
