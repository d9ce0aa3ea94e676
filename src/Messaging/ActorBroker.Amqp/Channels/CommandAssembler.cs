using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Channels;

/// <summary>A method with its content.</summary>
/// <param name="Bytes">An estimate of its memory.</param>
/// <param name="Error">The reason why the content was not accepted.</param>
internal readonly record struct ChannelCommand(ClientMethod Method, int Bytes, QueueMessage? Message = null, AmqpException? Error = null);

/// <summary>Joins the frames of a channel into commands.</summary>
internal sealed class CommandAssembler(ChannelServices services)
{
    private const int MethodOverheadBytes = 128;

    private PropertiesCache? cache;
    private BasicPublish? publish;
    private AmqpFrameType expected = AmqpFrameType.Method;
    private MessageProperties properties = MessageProperties.None;
    private byte[] body = [];
    private ulong size;
    private ulong received;

    /// <summary>The body of a message that is too large is skipped.</summary>
    private bool IsSkipping => size > (ulong)services.MaxMessageBytes;

    /// <summary>Returns whether a frame completes a command.</summary>
    /// <exception cref="AmqpException">The frame is malformed or out of place.</exception>
    public bool TryAdd(in AmqpFrame frame, out ChannelCommand command)
    {
        if (frame.Type != expected)
        {
            throw new AmqpException(
                ReplyCode.UnexpectedFrame, $"expected {NameOf(expected)} on channel {frame.Channel}, got {NameOf(frame.Type)} instead")
            {
                Method = frame.Method,
            };
        }

        command = frame.Type switch
        {
            AmqpFrameType.Method => AddMethod(frame.Payload),
            AmqpFrameType.Header => AddHeader(frame.Payload),
            _ => AddBody(frame.Payload),
        };
        return command.Method is not null;
    }

    /// <summary>Drops an incomplete message.</summary>
    public void Reset()
    {
        services.BufferedBytes -= body.Length;
        (expected, properties, body) = (AmqpFrameType.Method, MessageProperties.None, []);
    }

    private static string NameOf(AmqpFrameType type) =>
        type == AmqpFrameType.Method ? "a method" : type == AmqpFrameType.Header ? "content header" : "content body";

    private ChannelCommand AddMethod(ReadOnlySpan<byte> payload)
    {
        var method = MethodDecoder.Decode(payload, publish);
        if (method is not BasicPublish next)
        {
            return new(method, MethodOverheadBytes + (4 * payload.Length));
        }

        (publish, expected) = (next, AmqpFrameType.Header);
        return default;
    }

    private ChannelCommand AddHeader(ReadOnlySpan<byte> payload)
    {
        var reader = new AmqpReader(payload);
        (var classId, _, size, received) = (reader.ReadUInt16(), reader.ReadUInt16(), reader.ReadUInt64(), 0);
        if (classId != AmqpFrame.BasicClass)
        {
            throw new AmqpException(
                ReplyCode.UnexpectedFrame, $"expected content header for class 60, got one for class {classId} instead");
        }

        (properties, expected) = ((cache ??= new()).Decode(reader.Rest), AmqpFrameType.Body);
        if (IsSkipping)
        {
            var error = AmqpException.Invalid($"message size {size} is larger than configured max size {services.MaxMessageBytes}");
            return new(publish!, MethodOverheadBytes, Error: error);
        }

        return size == 0 ? Finish([]) : default;
    }

    private ChannelCommand AddBody(ReadOnlySpan<byte> payload)
    {
        if ((ulong)payload.Length > size - received)
        {
            throw new AmqpException(ReplyCode.FrameError, $"the content body exceeds the {size} bytes that its header has announced");
        }

        var start = (int)received;
        received += (ulong)payload.Length;
        if (IsSkipping)
        {
            expected = received == size ? AmqpFrameType.Method : expected;
            return default;
        }

        if (start == 0 && received == size)
        {
            return Finish(payload.ToArray());
        }

        Reserve((int)received);
        payload.CopyTo(body.AsSpan(start));
        return received == size ? Finish(body) : default;
    }

    /// <summary>Grows the body with the data, so that an announced size alone costs no memory.</summary>
    private void Reserve(int needed)
    {
        if (needed <= body.Length)
        {
            return;
        }

        var capacity = (int)Math.Min((long)size, 4L * needed);
        if (services.BufferedBytes + capacity - body.Length > services.MaxBufferedBytes)
        {
            throw new AmqpException(
                ReplyCode.ResourceError,
                $"the connection's incomplete messages and open transactions exceed {services.MaxBufferedBytes} bytes; "
                + "use more connections, or raise amqp.max-unconfirmed-size");
        }

        services.BufferedBytes += capacity - body.Length;
        Array.Resize(ref body, capacity);
    }

    private ChannelCommand Finish(byte[] whole)
    {
        var message = new QueueMessage(publish!.Exchange, publish.RoutingKey, properties, whole);
        Reset();
        return new(publish, message.Footprint, message);
    }
}
