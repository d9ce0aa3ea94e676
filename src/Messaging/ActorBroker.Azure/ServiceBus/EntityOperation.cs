using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Amqp.Types;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>One request to the management node of a Service Bus entity.</summary>
internal sealed class EntityOperation(LinkUser user, EntityHandle entity, Subqueue part, ManagementRequest request, BusConnection bus)
{
    private const string SessionId = "session-id";
    private const string LockTokens = "lock-tokens";
    private const string SequenceNumbers = "sequence-numbers";
    private const string MessageCount = "message-count";

    /// <summary>The start of the year 9999. The SDKs ask for sessions with active messages by their latest possible time.</summary>
    private const long LatestTimeMs = 253_370_764_800_000;

    private readonly RequestFields fields = new(request.Body as Map);

    private int PeekCount => Math.Min(fields.Count(MessageCount), user.Tier is null ? int.MaxValue : TierLimits.MaxPeeked);

    private string? LinkName => request.Text("associated-link-name");

    /// <summary>Gets the receiver of the session that the request names.</summary>
    private QueueReceiver Session => bus.FindSession(entity.Queue, fields.Text(SessionId), LinkName);

    /// <summary>Gets the session that the request is about; null for none. Go's SDK names only its link.</summary>
    private string? OptionalSessionId => fields.OptionalText(SessionId) ?? bus.FindSessionId(entity.Queue, LinkName);

    /// <summary>Gets the receiver of that session. JavaScript's SDK names a message's session even where there are no sessions.</summary>
    private QueueReceiver? OptionalSession => entity.Queue.Bus!.RequiresSession && part == Subqueue.Main && OptionalSessionId is { } id
        ? bus.FindSession(entity.Queue, id, LinkName)
        : null;

    public Task<NodeResponse> RunAsync()
    {
        var settings = entity.Queue.Bus ?? throw new QueueException(
            QueueError.NotAllowed, $"Only a Service Bus entity has a management node, which the {entity.Queue.Name.AsQueue} is not.");
        return request.Operation switch
        {
            "com.microsoft:schedule-message" => ScheduleAsync(),
            "com.microsoft:cancel-scheduled-message" => CancelScheduledAsync(),
            "com.microsoft:update-disposition" => SettleAsync(),
            "com.microsoft:set-session-state" => SetSessionStateAsync(),
            "com.microsoft:renew-lock" => RenewLocksAsync(),
            "com.microsoft:renew-session-lock" => RenewSessionAsync(),
            "com.microsoft:peek-message" => PeekAsync(),
            "com.microsoft:get-session-state" => GetSessionStateAsync(),
            "com.microsoft:get-message-sessions" => ListSessionsAsync(),
            "com.microsoft:enumerate-rules" => Task.FromResult(ListRules(settings)),
            "com.microsoft:receive-by-sequence-number" => ReceiveDeferredAsync(),
            _ when request.TransactionId is not null => throw NotTransactional(),
            "com.microsoft:batch-delete-messages" => DeleteAsync(),
            "com.microsoft:add-rule" => new RuleOperations(user, settings).AddAsync(fields),
            "com.microsoft:remove-rule" => new RuleOperations(user, settings).RemoveAsync(fields),
            var other => throw ConditionException.Unsupported($"The management operation '{other}' is not supported."),
        };
    }

    private DateTime TimeOf(long ms) =>
        DateTimeOffset.FromUnixTimeMilliseconds(AdvancedClock.ToClientMs(user.Context.Time, ms)).UtcDateTime;

    private NodeResponse ListRules(BusEntity subscription)
    {
        user.Caller.DemandRight(
            user.Caller.Admission, KeyRights.Listen, AclOperation.Describe, ResourceNames.OfQueue(BusEntity.NameOf(subscription.Path)));
        return new RuleOperations(user, subscription).List(fields);
    }

    private ConditionException NotTransactional() =>
        ConditionException.Unsupported($"The management operation '{request.Operation}' cannot be part of a transaction.");

    /// <summary>Runs an operation now, or adds it to the request's transaction.</summary>
    private async Task<NodeResponse> ChangeAsync(Func<Task> direct, Func<EntityTransaction, Task> enlisted, int sentCount = 0)
    {
        await (request.TransactionId is { } id ? bus.Transactions.RunAsync(id, (entity, sentCount), isReported: true, enlisted) : direct());
        return new();
    }

    private async Task<NodeResponse> ScheduleAsync()
    {
        var messages = Array.ConvertAll(fields.Maps("messages"), entry => SectionDecoder.Decode(
            entry.OptionalBytes("message") ?? throw RequestFields.Invalid("message", "binary"), entity.Queue.Name.Name));
        EntitySink.CheckIds(entity, messages);
        user.Tier?.CheckMessages(entity.Queue.Bus, messages);
        user.ProduceQuota.Add(messages.Sum(static message => (long)message.Footprint - QueueMessage.OverheadBytes));
        long[] sequences = [];
        await (part == Subqueue.Main
            ? ChangeAsync(
                async () => sequences = await entity.ScheduleAsync(messages),
                async work => sequences = await work.ScheduleAsync(entity, messages),
                messages.Length)
            : throw new QueueException(QueueError.NotAllowed, "Messages cannot be sent to a dead-letter queue."));
        return new(new() { [SequenceNumbers] = sequences });
    }

    private Task<NodeResponse> CancelScheduledAsync()
    {
        var sequences = fields.Integers(SequenceNumbers);
        return ChangeAsync(() => entity.CancelScheduledAsync(sequences), work =>
        {
            work.CancelScheduled(entity, sequences);
            return Task.CompletedTask;
        });
    }

    private Task<NodeResponse> SettleAsync()
    {
        var outcome = fields.Text("disposition-status") switch
        {
            "completed" => BusOutcome.Complete,
            "abandoned" => BusOutcome.Abandon,
            "suspended" => BusOutcome.DeadLetter,
            "defered" or "deferred" => BusOutcome.Defer,
            "released" => BusOutcome.Release,
            _ => throw RequestFields.Invalid("disposition-status", "completed, abandoned, suspended, defered or released"),
        };
        var changed = new Map();
        foreach (var (name, value) in fields.OptionalMap("properties-to-modify") ?? [])
        {
            changed[MapLookup.AsText(name) ?? name] = value;
        }

        foreach (var (field, name) in new[] { ("deadletter-reason", EntitySource.ReasonProperty),
            ("deadletter-description", EntitySource.DescriptionProperty) })
        {
            if (outcome == BusOutcome.DeadLetter && fields.OptionalText(field) is { } text)
            {
                changed[name] = text;
            }
        }

        var (properties, session) = (FieldValues.ReadTable(changed), OptionalSession);
        user.Tier?.CheckProperties(properties);
        var settlements = Array.ConvertAll(fields.Guids(LockTokens), token => new LockSettlement(token, outcome, properties));
        return ChangeAsync(
            async () => _ = await entity.SettleAsync(settlements, session) is [] ? 0 : throw EntitySource.LockLost(),
            work => work.SettleAsync(entity, settlements, session));
    }

    private Task<NodeResponse> SetSessionStateAsync()
    {
        // Go's SDK clears a state by sending an empty one.
        var (session, state) = (Session, fields.OptionalBytes("session-state") is { Length: > 0 } given ? given : null);
        user.Tier?.CheckSize(entity.Queue.Bus, state?.Length ?? 0);
        user.ProduceQuota.Add(state?.Length ?? 0);
        return ChangeAsync(() => entity.SetSessionStateAsync(session, state), work =>
        {
            work.SetSessionState(entity, session, state);
            return Task.CompletedTask;
        });
    }

    private async Task<NodeResponse> RenewLocksAsync()
    {
        var tokens = fields.Guids(LockTokens);
        return new(new() { ["expirations"] = Enumerable.Repeat(TimeOf(await entity.RenewLocksAsync(tokens)), tokens.Length).ToArray() });
    }

    private async Task<NodeResponse> RenewSessionAsync() =>
        new(new() { ["expiration"] = TimeOf(await entity.RenewSessionAsync(Session)) });

    private async Task<NodeResponse> GetSessionStateAsync() =>
        new(new() { ["session-state"] = await entity.GetSessionStateAsync(Session) });

    private async Task<NodeResponse> PeekAsync() =>
        await entity.PeekAsync(part, fields.Integer("from-sequence-number"), PeekCount, OptionalSessionId)
            is { Length: > 0 } found
            ? MessagesOf(found)
            : NodeResponse.NoContent;

    private async Task<NodeResponse> ReceiveDeferredAsync()
    {
        var deletes = fields.Has("receiver-settle-mode") && fields.Integer("receiver-settle-mode") == 0;
        return deletes && request.TransactionId is not null
            ? throw NotTransactional()
            : MessagesOf(await entity.ReceiveDeferredAsync(part, fields.Integers(SequenceNumbers), deletes, OptionalSession));
    }

    private async Task<NodeResponse> ListSessionsAsync()
    {
        var (afterMs, skip) = (fields.OptionalTimeMs("last-updated-time"), fields.Count("skip"));
        return await entity.ListSessionsAsync(afterMs < LatestTimeMs ? afterMs : null, skip, fields.Count("top")) is { Length: > 0 } ids
            ? new(new() { ["skip"] = int.CreateSaturating((long)skip + ids.Length), ["sessions-ids"] = ids })
            : NodeResponse.NoContent;
    }

    private async Task<NodeResponse> DeleteAsync()
    {
        user.Tier?.CheckDeletion(fields.Count(MessageCount));
        var count = OptionalSessionId is not null
            ? throw ConditionException.Unsupported(
            "Messages cannot be deleted in batches from one session. Receive and delete them instead.")
            : await entity.DeleteMessagesAsync(
            part, fields.Count(MessageCount), fields.OptionalTimeMs("enqueued-time-utc") ?? long.MaxValue);
        if (count > 0)
        {
            var what = part == Subqueue.Main ? "messages" : "dead letters";
            user.Caller.AuditChange($"Topic:{entity.Queue.Topic}", $"purged {count} {what}");
        }

        return new(new() { [MessageCount] = (int)count });
    }

    private NodeResponse MessagesOf(QueueDelivery[] deliveries) => new(new() { ["messages"] = deliveries.Select(EntryOf).ToList() });

    private Map EntryOf(QueueDelivery delivery)
    {
        var (entry, stamp) = (new Map(), EntitySource.StampOf(delivery, entity.Queue, user.Context.Time));
        if (delivery.Note.Bus!.LockToken is var token && token != Guid.Empty)
        {
            // Python's SDK reads the annotation, and the others read the entry.
            (entry["lock-token"], stamp) = (token, stamp with { DeliveryAnnotations = new() { [new Symbol("x-opt-lock-token")] = token } });
        }

        var encoded = SectionEncoder.Encode(delivery.Message, stamp with { NeedsDotNetTypes = bus.NeedsDotNetTypes }).ToArray();
        user.FetchQuota.Add(encoded.Length);
        entry["message"] = encoded;
        return entry;
    }
}
