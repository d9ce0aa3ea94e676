using ActorBroker.Client;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Entities;

/// <summary>Collects the operations of a Service Bus transaction. Dropping it is a rollback. This class is thread-safe.</summary>
/// <remarks>
/// One entity stores the commit as one batch, and then passes the sent messages on. It is the one whose messages are settled or canceled,
/// or else the first destination. Every operation fails with a <see cref="QueueException"/>, and is then not part of the transaction.
/// </remarks>
internal sealed class EntityTransaction(long maxBytes)
{
    public const int MaxOperations = 1000;

    private readonly Lock gate = new();
    private readonly List<(EntityHandle Entity, QueueMessage Message)> sends = [];
    private readonly List<LockSettlement> settlements = [];
    private readonly List<long> cancellations = [];
    private EntityHandle? source;
    private QueueReceiver? session;
    private bool setsState;
    private byte[]? state;
    private long bytes;

    /// <summary>Gets the memory that the transaction holds.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    public void Send(EntityHandle entity, IReadOnlyList<QueueMessage> messages) => Add(entity, messages, null);

    /// <summary>Returns the sequence numbers that the messages will have.</summary>
    public async Task<long[]> ScheduleAsync(EntityHandle entity, IReadOnlyList<QueueMessage> messages)
    {
        entity.CheckSend(messages);
        var reply = await entity.CallAsync(new ReserveSequences(messages.Count), AclOperation.Write, messages.Count).ConfigureAwait(false);
        Add(entity, messages, reply.Sequences);
        return reply.Sequences!;
    }

    public void CancelScheduled(EntityHandle entity, long[] sequences)
    {
        entity.Demand(AclOperation.Write);
        lock (gate)
        {
            // A message that this transaction has scheduled is simply not sent.
            var own = sends.FindAll(
                send => send.Entity.Queue.Id == entity.Queue.Id && sequences.Contains(send.Message.Note!.TargetSequence ?? -1));
            var others = sequences.Except(own.Select(static send => send.Message.Note!.TargetSequence!.Value)).ToList();
            if (others.Count > 0)
            {
                Enlist(entity, null, others.Count, 0);
            }

            sends.RemoveAll(own.Contains);
            cancellations.AddRange(others);
        }
    }

    /// <summary>Adds settlements, and checks their locks, which are checked again at the commit.</summary>
    public async Task SettleAsync(EntityHandle entity, LockSettlement[] added, QueueReceiver? receiver = null)
    {
        var tokens = Array.ConvertAll(added, static settlement => settlement.Token);
        await entity.CallAsync(new RenewLocks(tokens, Extends: false), AclOperation.Read, tokens.Length).ConfigureAwait(false);
        lock (gate)
        {
            if (settlements.Exists(settlement => tokens.Contains(settlement.Token)))
            {
                throw new QueueException(QueueError.NotAllowed, "The transaction has already settled the message.");
            }

            Enlist(entity, receiver, added.Length, added.Sum(static one => new MessageProperties { Headers = one.Properties }.Footprint));
            settlements.AddRange(added);
        }
    }

    public void SetSessionState(EntityHandle entity, QueueReceiver receiver, byte[]? value)
    {
        entity.Demand(AclOperation.Read);
        lock (gate)
        {
            Enlist(entity, receiver, 0, value?.Length ?? 0);
            (setsState, state) = (true, value);
        }
    }

    /// <summary>Stores all operations or none. Call it once, after they have completed.</summary>
    /// <exception cref="QueueException">Nothing was stored, unless the kind is <see cref="QueueError.Unavailable"/>.</exception>
    public Task CommitAsync()
    {
        lock (gate)
        {
            sends.ForEach(static send => send.Entity.CheckSend([send.Message]));
            var anchor = source
                ?? sends.Select(static send => send.Entity).FirstOrDefault(static entity => entity.Queue.Kind.HasBusOperations);
            if (anchor is null)
            {
                return sends is [] ? Task.CompletedTask
                    : throw new QueueException(QueueError.NotImplemented, "A transaction must include a Service Bus entity.");
            }

            var request = new ChangeEntity([.. settlements], [.. cancellations])
            {
                Transaction = Guid.NewGuid(),
                Session = session?.Id,
                SetsSessionState = setsState,
                SessionState = state,
                Messages = sends.ConvertAll(static send => send.Message),
            };
            return anchor.CallAsync(request, settlements.Count > 0 || setsState ? AclOperation.Read : AclOperation.Write, 0);
        }
    }

    private void Add(EntityHandle entity, IReadOnlyList<QueueMessage> messages, long[]? sequences)
    {
        entity.CheckSend(messages);
        lock (gate)
        {
            Count(messages.Count, messages.Sum(static message => (long)message.Footprint));
            sends.AddRange(messages.Select((message, index) => (entity, message with
            {
                Hops = 0, Note = new(BusState.Outgoing) { Target = entity.Queue.Name.Name, TargetSequence = sequences?[index] },
            })));
        }
    }

    private void Enlist(EntityHandle entity, QueueReceiver? receiver, int operations, long size)
    {
        if (!entity.Queue.Kind.HasBusOperations || (source is not null && source.Queue.Id != entity.Queue.Id)
            || (session ?? receiver) != (receiver ?? session))
        {
            throw new QueueException(
                QueueError.NotAllowed,
                    "A transaction can settle and cancel the messages of only one Service Bus entity, and of one session.");
        }

        Count(operations, size);
        (source, session) = (source ?? entity, session ?? receiver);
    }

    private void Count(int operations, long size)
    {
        if (sends.Count + settlements.Count + cancellations.Count + operations > MaxOperations || bytes + size > maxBytes)
        {
            throw new QueueException(QueueError.Full, $"A transaction can have at most {MaxOperations} messages and {maxBytes} bytes.");
        }

        bytes += size;
    }
}
