using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.DataFiles;
using ActorBroker.Records;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>Writes and reads records as JSON Lines.</summary>
internal static class JsonRecordFile
{
    private const int FlushBytes = 64 * 1024;

    private static readonly string[] HeaderFields = ["key", "value", "valueEncoding"];

    // The output is a download and is never embedded in HTML.
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static async Task WriteAsync(IAsyncEnumerable<ConsumeResult> records, Stream output, CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>();
        await foreach (var record in records.ConfigureAwait(false))
        {
            WriteLine(buffer, record);
            if (buffer.WrittenCount >= FlushBytes)
            {
                await output.WriteAsync(buffer.WrittenMemory, cancellation).ConfigureAwait(false);
                buffer.ResetWrittenCount();
            }
        }

        await output.WriteAsync(buffer.WrittenMemory, cancellation).ConfigureAwait(false);
    }

    /// <summary>Reads a sequence of objects or arrays of objects, with any indentation.</summary>
    /// <exception cref="FormatException">The file is invalid. The message starts with the line number.</exception>
    public static IEnumerable<PortableRecord> Read(DataBytes file)
    {
        using var window = new JsonWindow(file.OpenUtf8(), RecordUpload.MaxRecordBytes);
        while (ReadNext(window) is { } records)
        {
            foreach (var record in records)
            {
                yield return record;
            }
        }
    }

    /// <summary>Returns the names of the first object, or none if the file starts with another value.</summary>
    public static string[] ReadNames(DataBytes file)
    {
        using var window = new JsonWindow(file.OpenUtf8(), RecordUpload.MaxRecordBytes);
        using var document = window.ReadValue() is { } value ? JsonDocument.Parse(value) : null;
        return document is not null && Flatten(document.RootElement).FirstOrDefault() is { ValueKind: JsonValueKind.Object } first
            ? [.. first.EnumerateObject().Select(static field => field.Name)]
            : [];
    }

    public static string FormatHeaders(IReadOnlyList<RecordHeader> headers)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, WriterOptions))
        {
            WriteHeaders(json, headers);
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static RecordHeader[] ReadHeaders(JsonElement headers) => headers.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => [],
        JsonValueKind.Array => [.. headers.EnumerateArray().Select(ReadHeader)],
        JsonValueKind.Object =>
        [
            .. headers.EnumerateObject()
                .Select(static header => new RecordHeader(header.Name, PortableRecord.Decode(TextOf(header.Value), null, "header"))),
        ],
        _ => throw new FormatException("'headers' must be a JSON array or object."),
    };

    private static void WriteLine(ArrayBufferWriter<byte> buffer, ConsumeResult record)
    {
        using (var json = new Utf8JsonWriter(buffer, WriterOptions))
        {
            json.WriteStartObject();
            json.WriteString("topic", record.Partition.Topic);
            json.WriteNumber("partition", record.Partition.Partition);
            json.WriteNumber("offset", record.Offset);
            json.WriteNumber("timestamp", record.TimestampMs);
            WriteBytes(json, "key", record.Key);
            WriteBytes(json, "value", record.Value);
            json.WritePropertyName("headers");
            WriteHeaders(json, record.Headers);
            json.WriteEndObject();
        }

        buffer.Write("\n"u8);
    }

    private static void WriteHeaders(Utf8JsonWriter json, IReadOnlyList<RecordHeader> headers)
    {
        json.WriteStartArray();
        foreach (var header in headers)
        {
            json.WriteStartObject();
            json.WriteString("key", header.Key);
            WriteBytes(json, "value", header.Value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteBytes(Utf8JsonWriter json, string name, ReadOnlyMemory<byte>? data)
    {
        if (data is not { } bytes)
        {
            json.WriteNull(name);
        }
        else if (PortableRecord.IsText(bytes.Span))
        {
            json.WriteString(name, bytes.Span);
        }
        else
        {
            json.WriteBase64String(name, bytes.Span);
            json.WriteString(name + "Encoding", "base64");
        }
    }

    private static PortableRecord[]? ReadNext(JsonWindow window)
    {
        try
        {
            using var document = window.ReadValue() is { } value ? JsonDocument.Parse(value) : null;
            return document is null ? null : [.. Flatten(document.RootElement).Select(ReadRecord)];
        }
        catch (DataFileException error) when (error.InnerException is JsonException invalid)
        {
            throw new FormatException($"Line {invalid.LineNumber + 1}: invalid JSON. {invalid.Message.Split(" LineNumber:")[0]}", error);
        }
        catch (Exception error) when (error is (FormatException and not DataFileException) or InvalidOperationException)
        {
            // InvalidOperationException reports an unpaired surrogate.
            throw new FormatException($"Line {window.Line}: {error.Message}", error);
        }
    }

    private static IEnumerable<JsonElement> Flatten(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array ? value.EnumerateArray().SelectMany(Flatten) : [value];

    private static PortableRecord ReadRecord(JsonElement record)
    {
        var fields = FieldsOf(record, PortableRecord.Fields);
        return new PortableRecord(
            ReadBytes(fields, "key"), ReadBytes(fields, "value"), ReadHeaders(fields.GetValueOrDefault("headers")),
            PortableRecord.ParsePartition(TextOf(fields.GetValueOrDefault("partition"))),
            PortableRecord.ParseTimestamp(TextOf(fields.GetValueOrDefault("timestamp"))));
    }

    private static RecordHeader ReadHeader(JsonElement header)
    {
        var fields = FieldsOf(header, HeaderFields);
        var key = TextOf(fields.GetValueOrDefault("key")) ?? throw new FormatException("a header requires a 'key'.");
        return new RecordHeader(key, ReadBytes(fields, "value"));
    }

    private static Dictionary<string, JsonElement> FieldsOf(JsonElement element, string[] known)
    {
        if (element.ValueKind != JsonValueKind.Object)
        {
            throw new FormatException("""expected an object such as {"key": "a", "value": "b"}.""");
        }

        PortableRecord.CheckNames(element.EnumerateObject().Select(static field => field.Name), known);
        return element.EnumerateObject()
            .ToDictionary(static field => field.Name, static field => field.Value, StringComparer.OrdinalIgnoreCase);
    }

    private static ReadOnlyMemory<byte>? ReadBytes(Dictionary<string, JsonElement> fields, string name) =>
        PortableRecord.Decode(TextOf(fields.GetValueOrDefault(name)), TextOf(fields.GetValueOrDefault(name + "Encoding")), name);

    private static string? TextOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => null,
        JsonValueKind.String => element.GetString(),
        _ => element.GetRawText(),
    };
}
