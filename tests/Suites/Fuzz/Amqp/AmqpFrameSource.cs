using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Fuzz.Amqp;

/// <summary>Generates well-formed frames over a few names, so that they often refer to things that exist, and damages some.</summary>
internal sealed class AmqpFrameSource(Random random)
{
    private static readonly string[] Queues = ["a", "b", "c", "durable", "quorum"];
    private static readonly string[] Exchanges = ["amq.topic", "amq.fanout", "amq.headers", "x"];
    private static readonly string[] Odd =
        ["", "amq.rabbitmq.reply-to", "amq.rabbitmq.reply-to.1.x", "amq.kafka.t", "#.*", "\uDCFF", new('ä', 127)];

    private static readonly string[] Fields =
    [
        "x-message-ttl", "x-max-length", "x-max-priority", "x-priority", "x-expires", "x-dead-letter-exchange", "x-overflow", "x-match",
        "x-single-active-consumer", "x-consumer-timeout", "alternate-exchange", "x-delay", "x-death", "CC", "BCC", "amqp.type", "",
        "\uDC80",
    ];

    private readonly AmqpWriter writer = new();

    public byte[] Handshake()
    {
        writer.Method(0, MethodId.ConnectionStartOk).Table(FieldTable.Of(("capabilities", FieldTable.Of(("consumer_cancel_notify", true)))))
            .ShortString("PLAIN").LongString("\0guest\0guest").ShortString("en_US").End();
        writer.Method(0, MethodId.ConnectionTuneOk).UInt16(3).UInt32(4096).UInt16(0).End();
        writer.Method(0, MethodId.ConnectionOpen).ShortString("/").ShortString("").Byte(0).End();
        return Take();
    }

    public byte[] Control(ushort channel, MethodId method)
    {
        writer.Method(channel, method);
        _ = method == MethodId.ChannelOpen ? writer.Byte(0)
            : method is MethodId.ChannelClose or MethodId.ConnectionClose ? writer.UInt16(200).Byte(0).UInt32(0)
            : writer;
        writer.End();
        return Take();
    }

    /// <param name="tag">A delivery tag that is probably open.</param>
    public byte[] Command(ushort channel, ulong tag)
    {
        var queue = Name(Queues);
        (random.Next(40) switch
        {
            < 5 => Named(MethodId.QueueDeclare, queue).Byte((byte)((queue.Length > 1 ? 2 : 0) | RareBits()))
                .Table(queue == "quorum" ? FieldTable.Of(("x-queue-type", "quorum")) : RareTable()),
            < 7 => Named(MethodId.QueueBind, queue).ShortString(Name(Exchanges)).ShortString(Name(Queues)).Byte(Bits()).Table(RareTable()),
            < 8 => Named(MethodId.QueueUnbind, queue).ShortString(Name(Exchanges)).ShortString(Name(Queues)).Table(RareTable()),
            < 9 => Named(Pick(MethodId.ExchangeBind, MethodId.ExchangeUnbind), Name(Exchanges)).ShortString(Name(Exchanges))
                .ShortString(queue).Byte(Bits()).Table(RareTable()),
            < 10 => Named(MethodId.ExchangeDeclare, "x").ShortString(Name(["direct"])).Byte(RareBits()).Table(RareTable()),
            < 11 => Named(Pick(MethodId.QueuePurge, MethodId.QueueDelete, MethodId.ExchangeDelete), Name(["a", "x"])).Byte(Bits()),
            < 14 => Named(MethodId.BasicConsume, queue).ShortString(Pick("", "", "t"))
                .Byte((byte)(Bits() & 11 | RareBits())).Table(RareTable()),
            < 15 => writer.Method(channel, MethodId.BasicCancel).ShortString("t").Byte(Bits()),
            < 17 => Named(MethodId.BasicGet, queue).Byte(Bits()),
            < 21 when tag > 0 =>
                writer.Method(channel, Pick(MethodId.BasicAck, MethodId.BasicNack, MethodId.BasicReject)).UInt64(tag).Byte(Bits()),
            21 => writer.Method(channel, MethodId.BasicQos).UInt32(0).UInt16((ushort)random.Next(4)).Flag(random.Next(4) == 0),
            22 => writer.Method(channel, Pick(MethodId.BasicRecover, MethodId.ConfirmSelect, MethodId.ChannelFlow)).Flag(true),
            23 or 24 when channel == 1 =>
                writer.Method(channel, Pick(MethodId.TxSelect, MethodId.TxSelect, MethodId.TxCommit, MethodId.TxRollback)),
            _ => Publish(Named(MethodId.BasicPublish, random.Next(3) == 0 ? Name(Exchanges) : "").ShortString(queue), channel),
        }).End();
        return Take();

        AmqpWriter Named(MethodId method, string name) => writer.Method(channel, method).UInt16(0).ShortString(name);
    }

    public byte[] Damage(byte[] valid)
    {
        var bytes = (byte[])valid.Clone();
        var (at, other) = (random.Next(bytes.Length), random.Next(bytes.Length));
        switch (random.Next(5))
        {
            case 0:
                return [.. bytes[..at], .. bytes[other..]];
            case 1:
                bytes.AsSpan(at, Math.Min(4, bytes.Length - at)).Fill(0xFF);
                return bytes;
            default:
                bytes[at] ^= (byte)(1 << random.Next(8));
                return bytes;
        }
    }

    private AmqpWriter Publish(AmqpWriter method, ushort channel)
    {
        method.Flag(random.Next(2) == 0).End();
        var size = Pick(0, 1, 100, 100, 9000);
        PropertiesCodec.Encode(writer.Begin(AmqpFrameType.Header, channel).UInt16(60).UInt16(0).UInt64((ulong)size), new()
        {
            Headers = random.Next(4) == 0 ? Table(0) : null,
            Priority = Pick<byte?>(null, 9),
            Expiration = random.Next(8) == 0 ? Name(["0", "5"]) : null,
            ReplyTo = Name(Queues),
            Timestamp = Pick<long?>(null, -1),
        });
        for (; size > 0; size -= 4000)
        {
            writer.End();
            writer.Begin(AmqpFrameType.Body, channel).Bytes(new byte[Math.Min(size, 4000)]);
        }

        return writer;
    }

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private string Name(string[] usual) => Pick(random.Next(30) == 0 ? Odd : usual);

    private byte Bits() => (byte)random.Next(256);

    private byte RareBits() => random.Next(10) == 0 ? Bits() : (byte)0;

    private FieldTable RareTable() => random.Next(6) == 0 ? Table(0) : FieldTable.Empty;

    private FieldTable Table(int depth) =>
        FieldTable.Of([.. Enumerable.Range(0, random.Next(3)).Select(_ => (Pick(Fields), Value(depth)))]);

    private object? Value(int depth) => random.Next(depth < 3 ? 6 : 4) switch
    {
        0 => Name(Exchanges),
        1 => random.Next(5),
        < 4 => Pick<object?>(
            null, true, (sbyte)-1, (byte)1, (short)2, (ushort)3, 4u, long.MinValue, long.MaxValue, float.NaN, double.NegativeInfinity, 0.5,
            new FieldDecimal(255, -1), new FieldTimestamp(long.MaxValue), new byte[] { 0xFF }, "reject-publish", "\uDCC3"),
        4 => Table(depth + 1),
        _ => Enumerable.Range(0, random.Next(3)).Select(_ => Value(depth + 1)).ToArray(),
    };

    private byte[] Take()
    {
        writer.TryTake(out var segment);
        var bytes = segment.ToArray();
        AmqpWriter.Release(segment);
        return bytes;
    }
}
