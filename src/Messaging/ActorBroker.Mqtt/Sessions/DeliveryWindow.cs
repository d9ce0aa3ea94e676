using ActorBroker.Mqtt.Core;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.State;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime.Connections;

namespace ActorBroker.Mqtt.Sessions;

/// <summary>Sends a session's deliveries in order, and follows them until they are acknowledged.</summary>
/// <remarks>
/// A journaled session stores each packet id before PUBLISH, and each PUBREC before PUBREL. Another node can therefore resend exactly
/// what the client may have seen.
/// </remarks>
internal sealed class DeliveryWindow(ClientSession session, int size)
{
    /// <summary>The unsent output at which deliveries wait.</summary>
    private const int MaxOutputBytes = 16 * 1024;

    private const int MaxUnsent = 1024;
    private const int MaxUnsentBytes = 1 << 20;

    private readonly ConnectionQuota quota = new(session.Access.Identity, session.ClientId, isProduce: false);
    private readonly Dictionary<ushort, Delivery> inFlight = [];
    private readonly Queue<Delivery> unsent = [];
    private Queue<Delivery>? releases;
    private long unsentBytes;
    private long count;
    private int sent;
    private ushort lastId;

    public int InFlight => inFlight.Count;

    /// <summary>Gets or sets whether a delivery has waited for the client to read. That write may have completed since.</summary>
    public bool AwaitsRoom { get; set; }

    private EngineContext Context => session.Services.Context;

    public void Restore(InFlightDelivery[]? stored)
    {
        foreach (var entry in stored ?? [])
        {
            unsent.Enqueue(inFlight[lastId = entry.Id] = new(entry, ++count) { IsDuplicate = true });
        }
    }

    public InFlightDelivery[]? Snapshot()
    {
        if (inFlight.Count == 0)
        {
            return null;
        }

        var deliveries = new Delivery[inFlight.Count];
        inFlight.Values.CopyTo(deliveries, 0);
        Array.Sort(deliveries, static (left, right) => left.Order.CompareTo(right.Order));
        return Array.ConvertAll(deliveries, static one => one.Entry);
    }

    public bool HasRoom(int qos) =>
        (qos == 0 || inFlight.Count < size) && unsent.Count < MaxUnsent && unsentBytes < MaxUnsentBytes && MayWrite();

    /// <summary>Leases a large payload, which the connection holds until its client has read it.</summary>
    public bool TryLease(MqttMessage message)
    {
        if (message.Size < MaxOutputBytes)
        {
            return true;
        }

        var lease = session.Connection.Memory.Output;
        if (message.Size <= lease.Holder.Room || (lease.Bytes == 0 && lease.MayExceed(message.Size)))
        {
            lease.Add(message.Size);
            return true;
        }

        lease.Await(() => session.Services.Mailbox.Post(session.Wake));
        return false;
    }

    /// <summary>Returns the lease of the payloads that are sent.</summary>
    public void CountMemory()
    {
        if (session.Connection.Memory.Output is not { Bytes: > 0 } lease)
        {
            return;
        }

        lease.Set(Math.Min(lease.Bytes, unsentBytes + session.Connection.UnsentBytes));
        AwaitsRoom |= session.Connection.UnsentBytes > 0;
        if (lease.Bytes == 0)
        {
            lease.EndOverdraft();
        }
    }

    /// <param name="group">The shared subscription that has assigned the message; null for the session's own.</param>
    public void Add(MqttMessage message, byte qos, bool retain, int[]? ids, string? group = null)
    {
        var isJournaled = session.IsJournaled && (qos > 0 || group is not null);
        if (qos == 0 && !isJournaled && unsent.Count == 0)
        {
            Write(message, new(0, retain, false, 0, ids));
            return;
        }

        var id = qos > 0 ? NextId() : default;
        var entry = new InFlightDelivery(id, message.Position, qos) { Retain = retain, SubscriptionIds = ids, Group = group };
        var delivery = new Delivery(entry, ++count) { Version = isJournaled ? session.Journal.Touch(isUrgent: true) : 0 };
        if (qos > 0)
        {
            inFlight[entry.Id] = delivery;
        }

        if (!isJournaled && unsent.Count == 0)
        {
            Send(delivery, message);
            return;
        }

        (delivery.Message, unsentBytes) = (message, unsentBytes + message.Size);
        unsent.Enqueue(delivery);
    }

    /// <summary>Handles PUBACK, PUBREC or PUBCOMP.</summary>
    public void Acknowledge(PacketType type, ushort id, bool isFailure)
    {
        if (inFlight.GetValueOrDefault(id) is not { } delivery || !(delivery.IsSent || delivery.IsDuplicate))
        {
            if (type == PacketType.PubRec && !isFailure)
            {
                session.Writer.Acknowledge(PacketType.PubRel, id, ReasonCode.PacketIdentifierNotFound);
            }

            return;
        }

        if ((type == PacketType.PubAck) != (delivery.Entry.Qos == 1) || (type == PacketType.PubComp && !delivery.Entry.IsReleased))
        {
            throw MqttException.Violation($"{type} does not fit the state of packet {id}");
        }

        if (type == PacketType.PubRec && (!isFailure || delivery.Entry.IsReleased))
        {
            Release(delivery);
        }
        else
        {
            Remove(delivery);
        }
    }

    /// <summary>Writes the packets whose state is stored.</summary>
    public void Advance()
    {
        var stored = session.Journal.Stored;
        while (releases is not null && releases.TryPeek(out var released) && released.Version <= stored)
        {
            releases.Dequeue().IsReleaseQueued = false;
            session.Writer.Acknowledge(PacketType.PubRel, released.Entry.Id);
        }

        while (unsent.TryPeek(out var next) && (next.IsSent || (next.Version <= stored && TrySend(next))))
        {
            unsentBytes -= unsent.Dequeue().Message?.Size ?? 0;
            next.Message = null;
        }
    }

    private bool MayWrite()
    {
        var isFull = session.Connection.UnsentBytes >= MaxOutputBytes;
        AwaitsRoom |= isFull;
        return !isFull && !quota.IsThrottled;
    }

    private bool TrySend(Delivery delivery)
    {
        if (delivery.Entry.IsReleased)
        {
            MarkSent(delivery);
            session.Writer.Acknowledge(PacketType.PubRel, delivery.Entry.Id);
            return true;
        }

        if ((delivery.Entry.Qos > 0 && sent >= size) || !MayWrite())
        {
            return false;
        }

        var (services, at) = (session.Services, delivery.Entry.At);
        if ((delivery.Message ?? services.Retained.Find(at)) is var message && message is null
            && !services.Reader.TryFind(at, session.Wake, out message))
        {
            return false;
        }

        if (message is not null && (!delivery.IsDuplicate || (session.Access.MayRead(message) ?? throw SessionAccess.Unavailable())))
        {
            Send(delivery, message);
        }
        else
        {
            Context.Counters.Drop(message is null ? MessageDrop.Retention : MessageDrop.Denied);
            Skip(delivery);
        }

        return true;
    }

    private void Send(Delivery delivery, MqttMessage message)
    {
        var entry = delivery.Entry;
        if (Write(message, new(entry.Qos, entry.Retain, delivery.IsDuplicate, entry.Id, entry.SubscriptionIds)))
        {
            MarkSent(delivery);
        }
        else
        {
            Skip(delivery);
        }
    }

    private bool Write(MqttMessage message, in PublishHeader header)
    {
        var expiry = message.ExpirySeconds is null || !session.Writer.IsVersion5 ? null : message.RemainingSeconds(Context.NowMs);
        var bytes =
            session.Writer.Publish(header, message.Topic, message.TopicBytes.Span, message.Properties.Span, expiry, message.Payload);
        var counters = Context.Counters;
        if (bytes == 0)
        {
            counters.Drop(MessageDrop.TooLarge);
            return false;
        }

        (counters.Delivered, counters.DeliveredBytes) = (counters.Delivered + 1, counters.DeliveredBytes + message.Payload.Length);
        session.Charge(quota, bytes);
        return true;
    }

    /// <summary>Gives up a delivery. The client may hold the id of a repeated QoS 2 message until it is released.</summary>
    private void Skip(Delivery delivery)
    {
        if (delivery is { IsDuplicate: true, Entry.Qos: 2 })
        {
            Release(delivery);
        }
        else if (delivery.Entry.Qos > 0)
        {
            Remove(delivery);
        }
    }

    private void MarkSent(Delivery delivery)
    {
        sent += delivery is { IsSent: false, Entry.Qos: > 0 } ? 1 : 0;
        delivery.IsSent = true;
    }

    private void Release(Delivery delivery)
    {
        MarkSent(delivery);
        if (!delivery.Entry.IsReleased)
        {
            delivery.Entry = delivery.Entry with { IsReleased = true };
            delivery.Version = session.IsJournaled ? session.Journal.Touch(isUrgent: true) : 0;
        }

        if (!delivery.IsReleaseQueued)
        {
            delivery.IsReleaseQueued = true;
            (releases ??= []).Enqueue(delivery);
        }
    }

    private void Remove(Delivery delivery)
    {
        MarkSent(delivery);
        inFlight.Remove(delivery.Entry.Id);
        sent--;
        if (session.IsJournaled)
        {
            // The coordinator assigns more shared messages when it learns of the room.
            session.Journal.Touch(isUrgent: delivery.Entry.Group is not null);
        }
    }

    private ushort NextId()
    {
        while (++lastId == 0 || inFlight.ContainsKey(lastId))
        {
        }

        return lastId;
    }

    private sealed class Delivery(InFlightDelivery entry, long order)
    {
        public InFlightDelivery Entry { get; set; } = entry;

        public long Order => order;

        /// <summary>Gets or sets the message until it is sent; null if it must be read again.</summary>
        public MqttMessage? Message { get; set; }

        /// <summary>Gets or sets the version of the journal that must be stored before the next packet.</summary>
        public long Version { get; set; }

        /// <summary>Gets whether an earlier connection may have sent it.</summary>
        public bool IsDuplicate { get; init; }

        /// <summary>Gets or sets whether this connection has nothing more to do for its PUBLISH packet.</summary>
        public bool IsSent { get; set; }

        public bool IsReleaseQueued { get; set; }
    }
}
