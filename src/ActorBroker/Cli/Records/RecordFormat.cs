using System.Globalization;
using System.Text;
using ActorBroker.Client;

namespace ActorBroker.Cli.Records;

/// <summary>How <c>consume</c> prints a record; the properties are those of kafka-console-consumer.</summary>
internal sealed class RecordFormat(ConsoleProperties properties)
{
    public static readonly string[] Properties =
    [
        "print.timestamp", "print.partition", "print.offset", "print.delivery", "print.epoch", "print.headers", "print.key", "print.value",
        "key.separator", "line.separator", "headers.separator", "null.literal",
        "key.deserializer", "value.deserializer", "headers.deserializer", .. SchemaOptions.ConnectionProperties,
    ];

    private readonly bool printsTimestamp = properties.Flag("print.timestamp");
    private readonly bool printsPartition = properties.Flag("print.partition");
    private readonly bool printsOffset = properties.Flag("print.offset");
    private readonly bool printsDelivery = properties.Flag("print.delivery");
    private readonly bool printsEpoch = properties.Flag("print.epoch");
    private readonly bool printsHeaders = properties.Flag("print.headers");
    private readonly bool printsKey = properties.Flag("print.key");
    private readonly bool printsValue = properties.Flag("print.value", otherwise: true);
    private readonly string keySeparator = properties.Text("key.separator", "\t");
    private readonly string lineSeparator = properties.Text("line.separator", "\n");
    private readonly string headersSeparator = properties.Text("headers.separator", ",");
    private readonly string nullLiteral = properties.Text("null.literal", "null");
    private readonly ConsoleDeserializer keys = new(properties, "key.deserializer");
    private readonly ConsoleDeserializer values = new(properties, "value.deserializer");
    private readonly ConsoleDeserializer headers = new(properties, "headers.deserializer");

    public bool HasDeserializer => !(keys.IsRaw && values.IsRaw && headers.IsRaw);

    /// <summary>A record for JSON.</summary>
    public static object Describe(ConsumeResult record) => new
    {
        record.Partition.Topic,
        record.Partition.Partition,
        record.Offset,
        Timestamp = record.TimestampMs,
        record.TimestampType,
        Headers = record.Headers.Select(header => new { header.Key, Value = header.Value is { } value ? Encoding.UTF8.GetString(value.Span) : null }),
        Key = record.KeyText,
        Value = record.ValueText,
    };

    /// <summary>The enabled parts, in the order of kafka-console-consumer, with the end of the line.</summary>
    public string Text(ConsumeResult record) => Render(record, asBytes: false);

    /// <summary>Returns the line in UTF-8, but with raw keys, values and headers unchanged.</summary>
    public byte[] Bytes(ConsumeResult record) => Encoding.Latin1.GetBytes(Render(record, asBytes: true));

    /// <summary>With <paramref name="asBytes"/>, each character of the result stands for one byte.</summary>
    private string Render(ConsumeResult record, bool asBytes)
    {
        var parts = new List<string>(8);
        if (printsTimestamp)
        {
            parts.Add(record.TimestampMs < 0 ? "NO_TIMESTAMP" : $"{record.TimestampType}:{record.TimestampMs}");
        }

        if (printsPartition)
        {
            parts.Add($"Partition:{record.Partition.Partition}");
        }

        if (printsOffset)
        {
            parts.Add($"Offset:{record.Offset}");
        }

        if (printsDelivery)
        {
            parts.Add($"Delivery:{record.DeliveryCount?.ToString(CultureInfo.InvariantCulture) ?? "NOT_PRESENT"}");
        }

        if (printsEpoch)
        {
            parts.Add($"Epoch:{(record.LeaderEpoch < 0 ? "NOT_PRESENT" : record.LeaderEpoch)}");
        }

        if (printsHeaders)
        {
            parts.Add(record.Headers.Count == 0 ? "NO_HEADERS"
                : string.Join(
                    Literal(headersSeparator), record.Headers.Select(header => $"{Literal(header.Key)}:{Field(headers, header.Value)}")));
        }

        if (printsKey)
        {
            parts.Add(Field(keys, record.Key));
        }

        if (printsValue)
        {
            parts.Add(Field(values, record.Value));
        }

        return string.Join(Literal(keySeparator), parts) + Literal(lineSeparator);

        string Literal(string text) => asBytes ? Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text)) : text;

        string Field(ConsoleDeserializer deserializer, ReadOnlyMemory<byte>? bytes) => asBytes && deserializer.IsRaw && bytes is { } raw
            ? Encoding.Latin1.GetString(raw.Span)
            : Literal(deserializer.Format(bytes) ?? nullLiteral);
    }
}
