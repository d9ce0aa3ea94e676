using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Wire;

/// <summary>A method that a client sends. One without fields that matter to a server is an instance of this type itself.</summary>
internal record ClientMethod(MethodId Id)
{
    /// <summary>Gets whether the client wants no response.</summary>
    public bool NoWait { get; init; }
}

internal sealed record ConnectionStartOk(FieldTable Properties, string Mechanism, byte[] Response)
    : ClientMethod(MethodId.ConnectionStartOk);

internal sealed record ConnectionTuneOk(ushort MaxChannels, uint MaxFrameBytes, ushort HeartbeatSeconds)
    : ClientMethod(MethodId.ConnectionTuneOk);

internal sealed record ConnectionOpen(string VirtualHost) : ClientMethod(MethodId.ConnectionOpen);

internal sealed record ConnectionUpdateSecret(byte[] Secret) : ClientMethod(MethodId.ConnectionUpdateSecret);

internal sealed record ChannelFlow(bool IsActive) : ClientMethod(MethodId.ChannelFlow);

internal sealed record ExchangeDeclare(
    string Exchange, string Type, bool IsPassive, bool IsDurable, bool IsAutoDelete, bool IsInternal, FieldTable Arguments)
    : ClientMethod(MethodId.ExchangeDeclare);

internal sealed record ExchangeDelete(string Exchange, bool IfUnused) : ClientMethod(MethodId.ExchangeDelete);

/// <summary>One of exchange.bind, exchange.unbind, queue.bind and queue.unbind.</summary>
internal sealed record BindingMethod(MethodId Id, string Destination, string Source, string RoutingKey, FieldTable Arguments)
    : ClientMethod(Id);

internal sealed record QueueDeclare(string Queue, bool IsPassive, bool IsDurable, bool IsExclusive, bool IsAutoDelete, FieldTable Arguments)
    : ClientMethod(MethodId.QueueDeclare);

internal sealed record QueuePurge(string Queue) : ClientMethod(MethodId.QueuePurge);

internal sealed record QueueDelete(string Queue, bool IfUnused, bool IfEmpty) : ClientMethod(MethodId.QueueDelete);

internal sealed record BasicQos(uint PrefetchBytes, ushort Prefetch, bool IsGlobal) : ClientMethod(MethodId.BasicQos);

internal sealed record BasicConsume(string Queue, string Tag, bool IsAutoAck, bool IsExclusive, FieldTable Arguments)
    : ClientMethod(MethodId.BasicConsume);

internal sealed record BasicCancel(string Tag) : ClientMethod(MethodId.BasicCancel);

internal sealed record BasicPublish(string Exchange, string RoutingKey, bool IsMandatory, bool IsImmediate)
    : ClientMethod(MethodId.BasicPublish);

internal sealed record BasicGet(string Queue, bool IsAutoAck) : ClientMethod(MethodId.BasicGet);

/// <summary>One of basic.ack, basic.nack and basic.reject.</summary>
internal sealed record SettleMethod(MethodId Id, ulong DeliveryTag, bool IsMultiple, bool Requeues) : ClientMethod(Id);

internal sealed record BasicRecover(bool Requeues) : ClientMethod(MethodId.BasicRecover);
