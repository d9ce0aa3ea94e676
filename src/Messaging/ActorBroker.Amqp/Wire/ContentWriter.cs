using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Wire;

/// <summary>Writes the header and body frames of messages. This class is not thread-safe.</summary>
/// <param name="maxFrameBytes">The negotiated size, of at least 4,096 bytes.</param>
internal sealed class ContentWriter(AmqpWriter writer, int maxFrameBytes)
{
    /// <summary>The header with the number of a message's headers that AMQP cannot carry.</summary>
    public const string OmittedHeader = Queues.Conversions.MessageConversions.OmittedCount;

    /// <summary>The class, the weight and the size of the body.</summary>
    private const int PrefixBytes = 12;

    private readonly PropertiesCache cache = new();

    private int MaxPayloadBytes => maxFrameBytes - AmqpFrame.OverheadBytes;

    /// <returns>False if headers had to be omitted.</returns>
    public bool Write(ushort channel, MessageProperties properties, ReadOnlySpan<byte> body)
    {
        var isComplete = true;
        BeginHeader(channel, body.Length);
        if (ReferenceEquals(properties, cache.Properties))
        {
            writer.Bytes(cache.Encoded);
        }
        else
        {
            PropertiesCodec.Encode(writer, properties);
            isComplete = !writer.HasTruncated && writer.Payload.Length <= MaxPayloadBytes;
            if (isComplete)
            {
                cache.Set(properties, writer.Payload[PrefixBytes..]);
            }
            else
            {
                writer.Cancel();
                var fitting = OmitHeaders(properties);
                PropertiesCodec.Encode(BeginHeader(channel, body.Length), fitting);
            }
        }

        writer.End();
        for (int size; (size = Math.Min(body.Length, MaxPayloadBytes)) > 0; body = body[size..])
        {
            writer.Begin(AmqpFrameType.Body, channel).Bytes(body[..size]).End();
        }

        return isComplete;
    }

    private AmqpWriter BeginHeader(ushort channel, int bodyBytes) =>
        writer.Begin(AmqpFrameType.Header, channel).UInt16(AmqpFrame.BasicClass).UInt16(0).UInt64((ulong)bodyBytes);

    /// <summary>Removes the headers whose names are too long, and then the largest ones until the rest fits into a frame.</summary>
    private MessageProperties OmitHeaders(MessageProperties properties)
    {
        var fields = (properties.Headers ?? FieldTable.Empty).Without(OmittedHeader).Fields;
        var free = MaxPayloadBytes - PrefixBytes
            - Measure(() => PropertiesCodec.Encode(writer, properties with { Headers = FieldTable.Of((OmittedHeader, 0)) }));
        var kept = fields
            .Select((field, index) => (Field: field, Index: index, Bytes: Measure(() => writer.ShortString(field.Key).Value(field.Value))))
            .OrderBy(static one => one.Bytes)
            .TakeWhile(one => (free -= one.Bytes) >= 0)
            .OrderBy(static one => one.Index)
            .Select(static one => one.Field)
            .ToArray();
        return properties with { Headers = new([.. kept, new(OmittedHeader, fields.Count - kept.Length)]) };
    }

    /// <summary>Returns the size of what is written, or more than a frame if it cannot be encoded.</summary>
    private int Measure(Action write)
    {
        writer.Begin(AmqpFrameType.Header, 0);
        write();
        var bytes = writer.HasTruncated ? maxFrameBytes : writer.Payload.Length;
        writer.Cancel();
        return bytes;
    }
}
