using System.Globalization;
using System.Numerics;
using System.Text;
using ActorBroker.Records;

namespace ActorBroker.Mqtt.Messages;

/// <summary>Places a message after its publisher's earlier ones in other partitions. See docs/formats/mqtt.md.</summary>
/// <param name="Stamp">A time in microseconds, above the <see cref="MqttMessage.Stamp"/> of every record that it follows.</param>
/// <param name="After">The positions that a node must reach before it delivers the message.</param>
/// <param name="Checksum">Ties the header to its topic and key, because workers, queries and links copy headers.</param>
internal sealed record MessageOrder(long Stamp, StreamOffset[] After, uint Checksum = 0)
{
    private const string Header = "mqtt.order";

    /// <summary>By how much a record may be newer than its stamp. A later one has been produced again.</summary>
    private const int MaxAgeMs = 60_000;

    /// <param name="origin">The identity of the record's Kafka topic.</param>
    public static uint ChecksumOf(string origin, ReadOnlySpan<byte> key)
    {
        var checksum = 0u;
        foreach (var letter in origin)
        {
            checksum = BitOperations.Crc32C(checksum, (byte)letter);
        }

        foreach (var value in key)
        {
            checksum = BitOperations.Crc32C(checksum, value);
        }

        return checksum;
    }

    /// <summary>Adds a message's headers, including its order.</summary>
    public static void AddHeaders(MqttMessage message, List<RecordHeader> headers)
    {
        MessageRecords.AddHeaders(message, headers);
        if (message.Order is var (stamp, after, checksum))
        {
            var positions = string.Concat(after.Select(static at => $" {at.Stream}:{at.Offset}"));
            headers.Add(new(Header, Encoding.ASCII.GetBytes($"{stamp} {checksum}{positions}")));
        }
    }

    /// <inheritdoc cref="MessageRecords.Decode"/>
    public static MqttMessage? Decode(SourceRecord record, string origin, int maxLevels, ref int omitted)
    {
        for (var index = record.Headers.Count - 1; index >= 0; index--)
        {
            if (record.Headers[index] is { Key: Header, Value: { } value } && Parse(value.Span) is { } order)
            {
                var rest = record with { Headers = [.. record.Headers.Where(static header => header.Key != Header)] };
                var message = MessageRecords.Decode(rest, maxLevels, ref omitted);
                return message is not null && order.Checksum == ChecksumOf(origin, message.TopicBytes.Span)
                    && record.TimestampMs - (order.Stamp / 1000) <= MaxAgeMs
                        ? message with { Order = order }
                        : message;
            }
        }

        return MessageRecords.Decode(record, maxLevels, ref omitted);
    }

    private static MessageOrder? Parse(ReadOnlySpan<byte> text)
    {
        var fields = text.Split((byte)' ');
        if (!fields.MoveNext() || !long.TryParse(text[fields.Current], NumberStyles.None, null, out var stamp)
            || !fields.MoveNext() || !uint.TryParse(text[fields.Current], NumberStyles.None, null, out var checksum))
        {
            return null;
        }

        List<StreamOffset> after = [];
        while (fields.MoveNext())
        {
            var field = text[fields.Current];
            var colon = field.IndexOf((byte)':');
            if (colon < 0 || !int.TryParse(field[..colon], NumberStyles.None, null, out var stream)
                || !long.TryParse(field[(colon + 1)..], NumberStyles.None, null, out var offset))
            {
                return null;
            }

            after.Add(new(stream, offset));
        }

        return new(stamp, [.. after], checksum);
    }
}
