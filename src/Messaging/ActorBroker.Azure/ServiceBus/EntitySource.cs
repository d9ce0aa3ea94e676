using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Model;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using Amqp.Framing;
using Amqp.Transactions;
using Amqp.Types;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>Receives from a Service Bus entity, one of its dead-letter queues, or one of its sessions.</summary>
internal sealed class EntitySource(
    LinkUser user, EntityHandle entity, ISourceLink link, BusConnection bus) : ReceiverSource(user, entity.OpenReceiver(), link)
{
    public const string ReasonProperty = "DeadLetterReason";
    public const string DescriptionProperty = "DeadLetterErrorDescription";

    private const long DefaultWaitMs = 60_000;
    private const long MaxWaitMs = 86_400_000;

    private static readonly TimeSpan LockedSessionDelay = TimeSpan.FromMilliseconds(200);

    private readonly List<(LockSettlement Settlement, IOutgoingDelivery? Delivery, DeliveryState? Echo)> collected = [];
    private string? sessionId;
    private long sessionEndMs;

    public override bool HasLockTokens => true;

    /// <remarks>The end of a session's lock frees its messages anyway.</remarks>
    protected override bool CanReturn => base.CanReturn && sessionId is null;

    private EntityHandle Entity => entity;

    private QueueReceiver? Session => sessionId is null ? null : Receiver;

    /// <summary>Returns the result that confirms an outcome: the same type, without an error.</summary>
    public static Outcome EchoOf(DeliveryState? outcome) => outcome switch
    {
        Accepted => FrameWriter.Accepted,
        Rejected => new Rejected(),
        Released => new Released(),
        _ => new Modified { UndeliverableHere = outcome is Modified { UndeliverableHere: true } },
    };

    public static DeliveryStamp StampOf(in QueueDelivery delivery, QueueDefinition entity, TimeProvider time)
    {
        var note = delivery.Note.Bus!;
        return new()
        {
            DeliveryCount = delivery.Note.Returns,
            IsRedelivered = delivery.IsRedelivered,
            Sequence = note.Sequence,
            EnqueuedMs = note.EnqueuedMs,
            LockedUntilMs = note.LockedUntilMs > 0 ? AdvancedClock.ToClientMs(time, note.LockedUntilMs) : null,
            State = note.State == BusState.Deferred ? 1 : note.State == BusState.Scheduled ? 2 : 0,
            TtlMs = note.TtlMs,
            DefaultKey = entity.Name.Name,
            Entity = entity.Id,
        };
    }

    public static QueueException LockLost() => new(
        QueueError.MessageLockLost, "The lock supplied is invalid. Either the lock expired, or the message has already been settled.");

    public async Task<LinkSource> OpenAsync(Subqueue part)
    {
        var source = (Source)Link.Request.Source;
        if (source.FilterSet?.Keys.Select(MapLookup.AsText).FirstOrDefault(static name => name != SessionFilter) is { } unknown)
        {
            throw ConditionException.Unsupported($"A queue does not support the filter '{unknown}'. Use a subscription with rules.");
        }

        CheckDistribution(source);
        var isSession = source.FilterSet.TryFind(SessionFilter, out var filter);
        var waitMs = Math.Clamp(MapLookup.AsInteger(Link.Request.Properties.Find("com.microsoft:timeout")) ?? DefaultWaitMs, 0, MaxWaitMs);
        try
        {
            var reply = await AcceptAsync(new(part, isSession, MapLookup.AsText(filter), waitMs));
            if (reply.SessionIds is [var id])
            {
                (sessionId, sessionEndMs) = (id, AdvancedClock.ToClientMs(User.Context.Time, reply.LockedUntilMs!.Value));
                bus.AddSession(id, Link.Request.LinkName, Receiver);
            }

            return this;
        }
        catch (QueueException error) when (isSession && error.Kind == QueueError.ResourceLocked)
        {
            throw new ConditionException(Conditions.SessionCannotBeLocked, error.Message);
        }
    }

    public override void Describe(Attach response, Source source)
    {
        if (sessionId is not null)
        {
            // Some SDKs send a described value, and can read only the form that they have sent.
            var asked = ((Source)Link.Request.Source).FilterSet.Find(SessionFilter) as DescribedValue;
            source.FilterSet = new()
            {
                [new Symbol(SessionFilter)] = asked is { Descriptor: ulong or Symbol }
                    ? new DescribedValue(asked.Descriptor, sessionId)
                    : sessionId,
            };
            response.Properties = new()
            {
                [new Symbol("com.microsoft:locked-until-utc")] = DateTimeOffset.FromUnixTimeMilliseconds(sessionEndMs).UtcTicks,
            };
        }
    }

    public override void Settle(IOutgoingDelivery delivery, DeliveryState? outcome, bool isSettled)
    {
        if (isSettled)
        {
            bus.SettlingFirst.Add(this);
        }

        if (outcome is TransactionalState state)
        {
            Track(EnlistAsync(delivery, state, isSettled));
            return;
        }

        try
        {
            var settlement = SettlementOf(delivery, outcome);
            User.Tier?.CheckProperties(settlement.Properties);
            collected.Add((settlement, delivery, isSettled ? null : EchoOf(outcome)));
        }
        catch (Exception error) when (error is ConditionException or QueueException && !isSettled)
        {
            delivery.Report(bus.Errors.Reject(error));
        }
    }

    public override Task CloseAsync()
    {
        bus.SettlingFirst.Remove(this);
        if (sessionId is not null)
        {
            bus.RemoveSession(sessionId, Receiver);
        }

        return base.CloseAsync();
    }

    protected override int Send(in QueueDelivery delivery)
    {
        var token = delivery.Note.Bus!.LockToken;
        return Link.Send(delivery.Message, StampOf(delivery, Receiver.Queue, User.Context.Time), token, IsPreSettled ? null : token);
    }

    protected override void FlushSettlements()
    {
        if (collected.Count > 0)
        {
            foreach (var chunk in collected.Chunk(EntityHandle.MaxCount))
            {
                Track(SettleAsync(chunk));
            }

            collected.Clear();
        }
    }

    protected override void Return(QueueDelivery[] deliveries)
    {
        collected.AddRange(deliveries.Select(static one =>
            (new LockSettlement(one.Note.Bus!.LockToken, BusOutcome.Release), default(IOutgoingDelivery), default(DeliveryState))));
        FlushSettlements();
    }

    private static LockSettlement SettlementOf(IOutgoingDelivery delivery, DeliveryState? outcome)
    {
        var token = (Guid)delivery.State;
        return outcome switch
        {
            Accepted => new(token, BusOutcome.Complete),
            Released => new(token, BusOutcome.Release),
            Rejected rejected => new(token, BusOutcome.DeadLetter, PropertiesOf(rejected.Error)),
            Modified modified => new(
                token, modified.UndeliverableHere
                    ? BusOutcome.Defer
                    : BusOutcome.Abandon, FieldValues.ReadTable(modified.MessageAnnotations)),
            _ => new(token, BusOutcome.Abandon),
        };
    }

    /// <summary>Azure's SDKs put the properties into the error. Another client's error itself is the reason.</summary>
    private static FieldTable? PropertiesOf(Error? error)
    {
        var properties = FieldValues.ReadTable(error?.Info);
        if (error?.Condition?.ToString() is { } condition and not "com.microsoft:dead-letter" && properties?[ReasonProperty] is null)
        {
            properties = (properties ?? FieldTable.Empty).With(ReasonProperty, condition).With(DescriptionProperty, error.Description);
        }

        return properties is null
            ? null
            : new([.. properties.Fields.Where(static field => field is not { Key: ReasonProperty or DescriptionProperty, Value: null })]);
    }

    /// <summary>Tries a locked session a second time, because .NET's SDK reports a receiver as closed before its link has ended.</summary>
    private async Task<PeerReply> AcceptAsync(BusAccess access)
    {
        try
        {
            return await SubscribeAsync(new(IsPreSettled) { Bus = access }, FieldTable.Empty);
        }
        catch (QueueException error) when (access.IsSession && error.Kind == QueueError.ResourceLocked)
        {
            await Task.Delay(LockedSessionDelay, User.Context.Time, Link.Closing);
            return await SubscribeAsync(new(IsPreSettled) { Bus = access }, FieldTable.Empty);
        }
    }

    private async Task SettleAsync((LockSettlement Settlement, IOutgoingDelivery? Delivery, DeliveryState? Echo)[] settled)
    {
        var (lost, failure) = (Array.Empty<int>(), default(Rejected));
        try
        {
            lost = await Entity.SettleAsync(Array.ConvertAll(settled, static one => one.Settlement), Session);
        }
        catch (Exception error)
        {
            failure = bus.Errors.Reject(error);
        }

        foreach (var index in lost)
        {
            settled[index].Echo = bus.Errors.Reject(LockLost());
        }

        foreach (var (_, delivery, echo) in settled)
        {
            delivery?.Report(failure ?? echo ?? FrameWriter.Accepted);
        }
    }

    private async Task EnlistAsync(IOutgoingDelivery delivery, TransactionalState state, bool isSettled)
    {
        var echo = EchoOf(state.Outcome);
        try
        {
            await bus.Transactions.RunAsync(
                state.TxnId, (Entity, 0), !isSettled, work => work.SettleAsync(Entity, [SettlementOf(delivery, state.Outcome)], Session),
                committed: () => delivery.Report(echo));
            delivery.Report(new TransactionalState { TxnId = state.TxnId, Outcome = echo }, isFinal: false);
        }
        catch (Exception error)
        {
            delivery.Report(bus.Errors.Reject(error), isFinal: false);
        }
    }
}
