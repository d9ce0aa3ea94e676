namespace ActorBroker.Amqp.Wire;

/// <summary>Decodes the method frames that clients send.</summary>
internal static class MethodDecoder
{
    /// <param name="previous">The channel's last publish, which is returned again if this one is equal.</param>
    /// <exception cref="AmqpException">The method is malformed or unknown.</exception>
    public static ClientMethod Decode(ReadOnlySpan<byte> payload, BasicPublish? previous = null)
    {
        var reader = new AmqpReader(payload);
        var id = (MethodId)reader.ReadUInt32();
        var method = id switch
        {
            MethodId.BasicPublish => ReadPublish(ref reader, previous),
            MethodId.BasicAck or MethodId.BasicNack or MethodId.BasicReject => ReadSettle(ref reader, id),
            >= MethodId.BasicQos => ReadBasic(ref reader, id),
            >= MethodId.ExchangeDeclare => ReadTopology(ref reader, id),
            _ => ReadControl(ref reader, id),
        };
        reader.ExpectEnd();
        return method;
    }

    private static ClientMethod ReadControl(ref AmqpReader reader, MethodId id)
    {
        ClientMethod? method = null;
        switch (id)
        {
            case MethodId.ConnectionStartOk:
                method = new ConnectionStartOk(reader.ReadTable(), reader.ReadShortString(), reader.ReadLongBytes().ToArray());
                reader.ReadShortString(); // The locale.
                break;
            case MethodId.ConnectionTuneOk:
                return new ConnectionTuneOk(reader.ReadUInt16(), reader.ReadUInt32(), reader.ReadUInt16());
            case MethodId.ConnectionOpen:
                method = new ConnectionOpen(reader.ReadShortString());
                _ = (reader.ReadShortString(), reader.ReadByte());
                break;
            case MethodId.AccessRequest:
                _ = (reader.ReadShortString(), reader.ReadByte());
                break;
            case MethodId.ConnectionUpdateSecret:
                method = new ConnectionUpdateSecret(reader.ReadLongBytes().ToArray());
                reader.ReadShortString(); // The reason.
                break;
            case MethodId.ConnectionClose or MethodId.ChannelClose:
                _ = (reader.ReadUInt16(), reader.ReadShortString(), reader.ReadUInt32());
                break;
            case MethodId.ChannelOpen or MethodId.ConnectionBlocked:
                reader.ReadShortString();
                break;
            case MethodId.ChannelFlow:
                return new ChannelFlow(Bit(reader.ReadByte(), 0));
            case not (MethodId.ConnectionCloseOk or MethodId.ChannelCloseOk or MethodId.ConnectionUnblocked):
                throw Unknown(id);
        }

        return method ?? new(id);
    }

    private static ClientMethod ReadTopology(ref AmqpReader reader, MethodId id)
    {
        byte bits;
        switch (id)
        {
            case MethodId.ExchangeDeclare:
                (var exchange, var type, bits) = (ReadName(ref reader), reader.ReadShortString(), reader.ReadByte());
                return new ExchangeDeclare(exchange, type, Bit(bits, 0), Bit(bits, 1), Bit(bits, 2), Bit(bits, 3), reader.ReadTable())
                {
                    NoWait = Bit(bits, 4),
                };
            case MethodId.ExchangeDelete:
                return new ExchangeDelete(ReadName(ref reader), Bit(bits = reader.ReadByte(), 0)) { NoWait = Bit(bits, 1) };
            case MethodId.ExchangeBind or MethodId.ExchangeUnbind or MethodId.QueueBind or MethodId.QueueUnbind:
                var (destination, source, key) = (ReadName(ref reader), reader.ReadShortString(), reader.ReadShortString());
                var noWait = id != MethodId.QueueUnbind && Bit(reader.ReadByte(), 0);
                return new BindingMethod(id, destination, source, key, reader.ReadTable()) { NoWait = noWait };
            case MethodId.QueueDeclare:
                (var queue, bits) = (ReadName(ref reader), reader.ReadByte());
                return new QueueDeclare(queue, Bit(bits, 0), Bit(bits, 1), Bit(bits, 2), Bit(bits, 3), reader.ReadTable())
                {
                    NoWait = Bit(bits, 4),
                };
            case MethodId.QueuePurge:
                return new QueuePurge(ReadName(ref reader)) { NoWait = Bit(reader.ReadByte(), 0) };
            case MethodId.QueueDelete:
                return new QueueDelete(ReadName(ref reader), Bit(bits = reader.ReadByte(), 0), Bit(bits, 1)) { NoWait = Bit(bits, 2) };
            default:
                throw Unknown(id);
        }
    }

    private static ClientMethod ReadBasic(ref AmqpReader reader, MethodId id)
    {
        switch (id)
        {
            case MethodId.BasicQos:
                return new BasicQos(reader.ReadUInt32(), reader.ReadUInt16(), Bit(reader.ReadByte(), 0));
            case MethodId.BasicConsume:
                // The first bit is no-local, which RabbitMQ ignores too.
                var (queue, tag, bits) = (ReadName(ref reader), reader.ReadShortString(), reader.ReadByte());
                return new BasicConsume(queue, tag, Bit(bits, 1), Bit(bits, 2), reader.ReadTable()) { NoWait = Bit(bits, 3) };
            case MethodId.BasicCancel:
                return new BasicCancel(reader.ReadShortString()) { NoWait = Bit(reader.ReadByte(), 0) };
            case MethodId.BasicCancelOk:
                reader.ReadShortString();
                return new(id);
            case MethodId.BasicGet:
                return new BasicGet(ReadName(ref reader), Bit(reader.ReadByte(), 0));
            case MethodId.BasicRecover or MethodId.BasicRecoverAsync:
                return new BasicRecover(Bit(reader.ReadByte(), 0)) { Id = id, NoWait = id == MethodId.BasicRecoverAsync };
            case MethodId.ConfirmSelect:
                return new(id) { NoWait = Bit(reader.ReadByte(), 0) };
            case MethodId.TxSelect or MethodId.TxCommit or MethodId.TxRollback:
                return new(id);
            default:
                throw Unknown(id);
        }
    }

    private static BasicPublish ReadPublish(ref AmqpReader reader, BasicPublish? previous)
    {
        var (exchange, key) = (ReadName(ref reader, previous?.Exchange), reader.ReadShortString(previous?.RoutingKey));
        var bits = reader.ReadByte();
        var (isMandatory, isImmediate) = (Bit(bits, 0), Bit(bits, 1));
        return previous?.Exchange == exchange && previous.RoutingKey == key
            && (previous.IsMandatory, previous.IsImmediate) == (isMandatory, isImmediate)
            ? previous
            : new(exchange, key, isMandatory, isImmediate);
    }

    private static SettleMethod ReadSettle(ref AmqpReader reader, MethodId id)
    {
        var (tag, bits) = (reader.ReadUInt64(), reader.ReadByte());
        return id == MethodId.BasicReject ? new(id, tag, IsMultiple: false, Bit(bits, 0)) : new(id, tag, Bit(bits, 0), Bit(bits, 1));
    }

    /// <summary>Skips the obsolete access ticket, and reads the name after it.</summary>
    private static string ReadName(ref AmqpReader reader, string? previous = null)
    {
        reader.ReadUInt16();
        return reader.ReadShortString(previous);
    }

    private static bool Bit(byte bits, int index) => (bits & (1 << index)) != 0;

    private static AmqpException Unknown(MethodId id) => Enum.IsDefined(id)
        ? new(ReplyCode.CommandInvalid, $"a client cannot send method {(uint)id >> 16}.{(ushort)id}") { Method = id }
        : new(ReplyCode.NotImplemented, $"unknown method {(uint)id >> 16}.{(ushort)id}") { Method = id };
}
