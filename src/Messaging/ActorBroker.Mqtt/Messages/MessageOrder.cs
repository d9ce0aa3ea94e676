using System.Globalization;
using System.Text;
using ActorBroker.Records;

namespace ActorBroker.Mqtt.Messages;

/// <summary>Places a message after its publisher's earlier ones in other partitions. See docs/formats/mqtt.md.</summary>
/// <param name="Stamp">A time in microseconds, above the <see cref="MqttMessage.Stamp"/> of every record that it follows.</param>
/// <param name="After">The positions that a node must reach before it delivers the message.</param>
internal sealed record MessageOrder(long Stamp, StreamOffset[] After)
{
    private const string Header = "mqtt.order";

    /// <summary>Adds a message's headers, including its order.</summary>
    public static void AddHeaders(MqttMessage message, List<RecordHeader> headers)
    {
        MessageRecords.AddHeaders(message, headers);
        if (message.Order is var (stamp, after))
        {
            var positions = string.Concat(after.Select(static at => $" {at.Stream}:{at.Offset}"));
            headers.Add(new(Header, Encoding.ASCII.GetBytes($"{stamp}{positions}")));
        }
    }

    /// <inheritdoc cref="MessageRecords.Decode"/>
    public static MqttMessage? Decode(SourceRecord record, int maxLevels, ref int omitted)
    {
        for (var index = record.Headers.Count - 1; index >= 0; index--)
        {
            if (record.Headers[index] is { Key: Header, Value: { } value } && Parse(value.Span) is { } order)
            {
                var rest = record with { Headers = [.. record.Headers.Where(static header => header.Key != Header)] };
                return MessageRecords.Decode(rest, maxLevels, ref omitted) is { } message ? message with { Order = order } : null;
            }
        }

        return MessageRecords.Decode(record, maxLevels, ref omitted);
    }

    private static MessageOrder? Parse(ReadOnlySpan<byte> text)
    {
        var fields = text.Split((byte)' ');
        if (!fields.MoveNext() || !long.TryParse(text[fields.Current], NumberStyles.None, null, out var stamp))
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

        return new(stamp, [.. after]);
    }
}
