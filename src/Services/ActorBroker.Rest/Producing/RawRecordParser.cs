using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Records;
using ActorBroker.Rest.Common;
using ActorBroker.Rest.Formats;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Rest.Producing;

/// <summary>Parses requests without an envelope: the body holds the values, and the HTTP headers hold everything else.</summary>
internal static class RawRecordParser
{
    private const string Prefix = "Kafka-";
    private const string HeaderPrefix = "Kafka-Header-";

    /// <summary>Returns a record without a value.</summary>
    public static ProducerRecord ParseHeaders(TopicDescription topic, IHeaderDictionary headers)
    {
        var record = new ProducerRecord { Topic = topic.Name };
        List<RecordHeader>? copied = null;
        foreach (var (name, values) in headers)
        {
            if (name.StartsWith(HeaderPrefix, StringComparison.OrdinalIgnoreCase))
            {
                foreach (var value in values)
                {
                    (copied ??= []).Add(new RecordHeader(name[HeaderPrefix.Length..], Encoding.UTF8.GetBytes(value!)));
                }
            }
            else if (name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            {
                var text = values.Count == 1 ? values[0]! : throw RestErrors.Create(400, $"The header {name} must appear only once.");
                record = name.ToLowerInvariant() switch
                {
                    "kafka-key" => record with { Key = Encoding.UTF8.GetBytes(text) },
                    "kafka-partition" =>
                        record with { Partition = RestErrors.CheckPartition(topic, RequestValues.ParseNumber(text, name, 0)) },
                    "kafka-timestamp" => record with { TimestampMs = RequestValues.ParseTime(text, name) },
                    _ => throw RestErrors.Create(
                        400, $"Unknown header {name}. Use Kafka-Key, Kafka-Partition, Kafka-Timestamp or {HeaderPrefix}NAME."),
                };
            }
        }

        return record with { Headers = copied?.ToArray() };
    }

    /// <summary>Returns one record for each line of NDJSON that is not blank.</summary>
    public static List<ProducerRecord> ParseLines(Memory<byte> body, ProducerRecord defaults, int maxDepth, int maxRecords)
    {
        ReadOnlyMemory<byte> text = JsonBytes.Normalize(body);
        List<ProducerRecord> records = new(Math.Min(text.Span.Count((byte)'\n') + 1, maxRecords));
        var number = 0;
        foreach (var range in text.Span.Split(text.Span.Contains((byte)'\n') ? (byte)'\n' : (byte)'\r'))
        {
            number++;
            var line = text[range].Trim(" \t\r"u8);
            if (line.IsEmpty)
            {
                continue;
            }

            try
            {
                JsonBytes.Validate(line.Span, maxDepth);
            }
            catch (JsonException error)
            {
                throw RestErrors.Create(
                    400, $"Line {number} is not valid JSON at byte {error.BytePositionInLine + 1}, so no records were produced. "
                    + "NDJSON has one JSON value on each line.");
            }

            records.Add(records.Count < maxRecords ? defaults with { Value = line } : throw RestErrors.TooManyRecords(maxRecords));
        }

        return records.Count > 0 ? records : throw RestErrors.Create(400, "The NDJSON body has no lines.");
    }
}
