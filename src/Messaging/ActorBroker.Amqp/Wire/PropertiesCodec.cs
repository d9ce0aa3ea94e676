using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Wire;

/// <summary>Encodes and decodes the properties of the basic class: a bit for each, and then those that are present.</summary>
internal static class PropertiesCodec
{
    private const int FirstBit = 1 << 15;

    /// <param name="previous">The last message's properties, whose strings are reused.</param>
    /// <exception cref="AmqpException">The properties are malformed.</exception>
    public static MessageProperties Decode(ReadOnlySpan<byte> bytes, MessageProperties previous)
    {
        var reader = new AmqpReader(bytes);
        int flags = reader.ReadUInt16();
        if ((flags & 3) != 0)
        {
            throw new AmqpException(ReplyCode.FrameError, "cannot decode the frame: the content header has unknown properties");
        }

        var properties = new MessageProperties
        {
            ContentType = HasNext() ? reader.ReadShortString(previous.ContentType) : null,
            ContentEncoding = HasNext() ? reader.ReadShortString(previous.ContentEncoding) : null,
            Headers = HasNext() ? reader.ReadTable(previous.Headers) : null,
            DeliveryMode = HasNext() ? reader.ReadByte() : null,
            Priority = HasNext() ? reader.ReadByte() : null,
            CorrelationId = HasNext() ? reader.ReadShortString(previous.CorrelationId) : null,
            ReplyTo = HasNext() ? reader.ReadShortString(previous.ReplyTo) : null,
            Expiration = HasNext() ? reader.ReadShortString(previous.Expiration) : null,
            MessageId = HasNext() ? reader.ReadShortString() : null,
            Timestamp = HasNext() ? (long)reader.ReadUInt64() : null,
            Type = HasNext() ? reader.ReadShortString(previous.Type) : null,
            UserId = HasNext() ? reader.ReadShortString(previous.UserId) : null,
            AppId = HasNext() ? reader.ReadShortString(previous.AppId) : null,
            ClusterId = HasNext() ? reader.ReadShortString(previous.ClusterId) : null,
        };
        reader.ExpectEnd();
        return properties;

        bool HasNext() => ((flags <<= 1) & (FirstBit << 1)) != 0;
    }

    public static void Encode(AmqpWriter writer, MessageProperties properties)
    {
        ReadOnlySpan<bool> present =
        [
            properties.ContentType is not null, properties.ContentEncoding is not null, properties.Headers is not null,
            properties.DeliveryMode is not null, properties.Priority is not null, properties.CorrelationId is not null,
            properties.ReplyTo is not null, properties.Expiration is not null, properties.MessageId is not null,
            properties.Timestamp is not null, properties.Type is not null, properties.UserId is not null, properties.AppId is not null,
            properties.ClusterId is not null,
        ];
        var flags = 0;
        for (var index = 0; index < present.Length; index++)
        {
            flags |= present[index] ? FirstBit >> index : 0;
        }

        writer.UInt16((ushort)flags);
        WriteTexts(writer, properties.ContentType, properties.ContentEncoding);
        _ = properties.Headers is { } headers ? writer.Table(headers) : null;
        _ = properties.DeliveryMode is { } mode ? writer.Byte(mode) : null;
        _ = properties.Priority is { } priority ? writer.Byte(priority) : null;
        WriteTexts(writer, properties.CorrelationId, properties.ReplyTo, properties.Expiration, properties.MessageId);
        _ = properties.Timestamp is { } seconds ? writer.UInt64((ulong)seconds) : null;
        WriteTexts(writer, properties.Type, properties.UserId, properties.AppId, properties.ClusterId);
    }

    private static void WriteTexts(AmqpWriter writer, params ReadOnlySpan<string?> texts)
    {
        foreach (var text in texts)
        {
            if (text is not null)
            {
                writer.ShortString(text);
            }
        }
    }
}

/// <summary>The last message's properties with their encoding. Consecutive messages often differ only in their bodies.</summary>
internal sealed class PropertiesCache
{
    /// <summary>Larger properties are not cached, so that an idle channel stays small.</summary>
    private const int MaxBytes = 2048;

    private byte[] buffer = [0, 0];
    private int length = 2;

    public MessageProperties Properties { get; private set; } = MessageProperties.None;

    public ReadOnlySpan<byte> Encoded => buffer.AsSpan(0, length);

    public void Set(MessageProperties properties, ReadOnlySpan<byte> encoded)
    {
        if (encoded.Length <= MaxBytes)
        {
            buffer = encoded.Length > buffer.Length ? new byte[encoded.Length] : buffer;
            encoded.CopyTo(buffer);
            (Properties, length) = (properties, encoded.Length);
        }
    }

    /// <inheritdoc cref="PropertiesCodec.Decode"/>
    public MessageProperties Decode(ReadOnlySpan<byte> encoded)
    {
        if (encoded.SequenceEqual(Encoded))
        {
            return Properties;
        }

        var properties = PropertiesCodec.Decode(encoded, Properties);
        Set(properties, encoded);
        return properties;
    }
}
