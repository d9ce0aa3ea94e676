using ActorBroker.Client;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Entities;

/// <summary>One user's operations on the messages of a Service Bus entity, wherever it runs. This class is thread-safe.</summary>
/// <remarks>
/// Each operation checks the user's ACLs, and fails with a <see cref="QueueException"/>. Requests reach the entity in the order of the
/// calls. On any other queue, only a transaction can send. A <c>session</c> is the receiver that has locked one.
/// </remarks>
internal sealed class EntityHandle(QueueService service, QueuePermissions permissions, QueueDefinition queue)
{
    /// <summary>The maximum number of messages, locks, sequence numbers or sessions in one request or reply.</summary>
    public const int MaxCount = 5000;

    /// <summary>Gets the latest definition, or the last known one if the entity has been deleted.</summary>
    public QueueDefinition Queue =>
        service.Topology.State.Queues.GetValueOrDefault(queue.Name) is { } latest && latest.Id == queue.Id ? latest : queue;

    public bool Exists => service.Topology.State.Contains(queue);

    public int MaxMessageBytes => BusEntityRules.MaxMessageBytes(Queue, service.Shared.Options);

    private QueueClient Client => service.Outlets.Queues.Of(queue);

    public void Demand(AclOperation operation) => permissions.DemandQueue(operation, queue.Name);

    /// <summary>Checks that the user may send messages, and that the entity would accept them.</summary>
    public void CheckSend(IReadOnlyList<QueueMessage> messages)
    {
        Demand(AclOperation.Write);
        var latest = Queue;
        var error = !Exists ? QueueException.NoEntity(queue.Bus?.Path ?? queue.Name.Name)
            : latest.Bus is { } entity ? BusEntityRules.FindSendError(entity)
            : messages.Any(static message => message.Properties.ScheduledMs is not null)
                ? new(QueueError.NotAllowed, $"Messages can be scheduled only in a Service Bus entity, not in {queue.Name.AsQueue}.")
            : null;
        for (var index = 0; index < messages.Count; index++)
        {
            error ??= BusEntityRules.FindMessageError(latest, messages[index], service.Shared.Options);
        }

        if (error is not null)
        {
            throw error;
        }
    }

    /// <summary>Stores messages atomically. Those with a time in the future are scheduled.</summary>
    /// <param name="complete">Gets null or the error, on any thread. It must not block.</param>
    /// <param name="areEvents">See <see cref="SendToEntity.AreEvents"/>.</param>
    /// <exception cref="QueueException">See <see cref="CheckSend"/>. The callback is not called then.</exception>
    public void Send(IReadOnlyList<QueueMessage> messages, Action<QueueException?> complete, bool areEvents = false)
    {
        CheckSend(messages);
        if (messages.Count == 0)
        {
            complete(null);
            return;
        }

        var request = new SendToEntity(IsTransfer: false)
        {
            Messages = [.. messages.Select(static (one, index) => WithOrigin(one, index == 0))],
            AreEvents = areEvents,
        };
        Client.Call(request, (reply, _) => complete(reply switch
        {
            { Error: { } error } => new(error, reply.Reason!),
            { Overflowed: not null } => new(QueueError.Full, $"the {queue.Name.AsQueue} is full"),
            _ => null,
        }));
    }

    /// <summary>Sends messages, and returns their sequence numbers. That of a dropped duplicate is 0.</summary>
    public async Task<long[]> ScheduleAsync(IReadOnlyList<QueueMessage> messages)
    {
        CheckSend(messages);
        var request = new SendToEntity(IsTransfer: false) { Messages = [.. messages.Select(static one => WithOrigin(one, isFirst: true))] };
        return messages.Count == 0 ? [] : (await CallAsync(request, AclOperation.Write, messages.Count).ConfigureAwait(false)).Sequences!;
    }

    /// <summary>Cancels the scheduled messages that exist, and then fails if one does not.</summary>
    public Task CancelScheduledAsync(long[] sequences) => CallAsync(new ChangeEntity([], sequences), AclOperation.Write, sequences.Length);

    /// <summary>Returns a receiver, which the caller must close. With <see cref="ConsumerTraits.Bus"/>, it settles by lock token.</summary>
    public QueueReceiver OpenReceiver()
    {
        Demand(AclOperation.Read);
        return new(Client, service.Outlets.Queues);
    }

    /// <summary>Settles locked messages, and returns the indexes of those whose lock is lost, once the others are stored.</summary>
    public async Task<int[]> SettleAsync(LockSettlement[] settlements, QueueReceiver? session = null) =>
        (await CallAsync(new ChangeEntity(settlements, []) { Session = session?.Id }, AclOperation.Read, settlements.Length)
            .ConfigureAwait(false)).LostLocks ?? [];

    /// <summary>Returns the new end of the locks.</summary>
    public async Task<long> RenewLocksAsync(Guid[] tokens) =>
        (await CallAsync(new RenewLocks(tokens, Extends: true), AclOperation.Read, tokens.Length).ConfigureAwait(false)).LockedUntilMs ?? 0;

    /// <summary>Returns active, locked, deferred and scheduled messages from a sequence number on; fewer if they are large.</summary>
    public Task<QueueDelivery[]> PeekAsync(Subqueue part, long from, int maxCount, string? sessionId = null) =>
        ReceiveAsync(new BrowseEntity(part, from, Math.Clamp(maxCount, 0, MaxCount), sessionId), 0);

    public Task<QueueDelivery[]> ReceiveDeferredAsync(Subqueue part, long[] sequences, bool deletes, QueueReceiver? session = null) =>
        ReceiveAsync(new ReceiveDeferred(part, sequences, deletes) { Session = session?.Id }, sequences.Length);

    /// <summary>Deletes the oldest unlocked active messages that were enqueued before a time, and returns their number.</summary>
    public async Task<long> DeleteMessagesAsync(Subqueue part, int maxCount, long beforeMs) =>
        (await CallAsync(new DeleteOldMessages(part, Math.Max(0, maxCount), beforeMs), AclOperation.Read, 0).ConfigureAwait(false)).Count;

    /// <summary>
    /// Makes the oldest unlocked dead letters new messages, each atomically, and returns their number; fewer if they
    /// are large.
    /// </summary>
    public async Task<long> ReplayAsync(int maxCount)
    {
        Demand(AclOperation.Write);
        return (await CallAsync(new ReplayDeadLetters(maxCount), AclOperation.Read, maxCount).ConfigureAwait(false)).Count;
    }

    /// <summary>Returns the new end of the session's lock.</summary>
    public async Task<long> RenewSessionAsync(QueueReceiver session) =>
        (await CallAsync(new RenewSession { Session = session.Id }, AclOperation.Read, 0).ConfigureAwait(false)).LockedUntilMs!.Value;

    /// <summary>Returns null if the session has no state.</summary>
    public async Task<byte[]?> GetSessionStateAsync(QueueReceiver session) =>
        (await CallAsync(new GetSessionState { Session = session.Id }, AclOperation.Read, 0).ConfigureAwait(false)).Messages is [var state]
            ? state.Body.ToArray()
            : null;

    public Task SetSessionStateAsync(QueueReceiver session, byte[]? state) =>
        CallAsync(new ChangeEntity([], []) { Session = session.Id, SetsSessionState = true, SessionState = state }, AclOperation.Read, 0);

    /// <inheritdoc cref="ListSessions"/>
    public async Task<string[]> ListSessionsAsync(long? stateChangedAfterMs, int skip, int maxCount) =>
        (await CallAsync(new ListSessions(stateChangedAfterMs, Math.Max(0, skip), Math.Clamp(maxCount, 0, MaxCount)), AclOperation.Read, 0)
            .ConfigureAwait(false)).SessionIds!;

    /// <summary>Sends a request for which the user needs a permission.</summary>
    /// <param name="count">The number of things that it names.</param>
    public Task<PeerReply> CallAsync(BusRequest request, AclOperation operation, int count)
    {
        Demand(operation);
        return count <= MaxCount
            ? Client.CallAsync(request)
            : throw QueueException.Invalid($"A request can name at most {MaxCount} messages, not {count}.");
    }

    private static QueueMessage WithOrigin(QueueMessage message, bool isFirst) =>
        isFirst ? message with { Origin = Origins.Next() } : message.Origin is null ? message : message with { Origin = null };

    private async Task<QueueDelivery[]> ReceiveAsync(BusRequest request, int count)
    {
        var reply = await CallAsync(request, AclOperation.Read, count).ConfigureAwait(false);
        return QueueReceiver.Combine(reply.Messages, reply.Notes!, null);
    }

    /// <summary>
    /// A random GUID would cost a system call for each send. Readers of the log must not be able to predict the next
    /// one.
    /// </summary>
    private static class Origins
    {
        private const int BufferBytes = 4096;

        [ThreadStatic]
        private static byte[]? buffer;

        [ThreadStatic]
        private static int remaining;

        public static Guid Next()
        {
            if (remaining == 0)
            {
                System.Security.Cryptography.RandomNumberGenerator.Fill(buffer ??= new byte[BufferBytes]);
                remaining = BufferBytes;
            }

            return new(buffer.AsSpan(remaining -= 16, 16));
        }
    }
}
