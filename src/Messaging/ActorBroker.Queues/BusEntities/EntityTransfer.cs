using System.Runtime.InteropServices;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>What the senders of an entity share.</summary>
internal sealed record TransferSource(HostServices Services, QueueMailbox Mailbox, Guid Id, BusStore Store, BusCore Core, EntityLog Log)
{
    /// <summary>How often messages that wait for a permission check it.</summary>
    public const int PermissionPollMs = 500;
}

/// <summary>Sends some messages to one destination until it has stored or rejected each. One request at a time keeps their order.</summary>
internal sealed class EntityTransfer(TransferSource source, QueueDefinition destination)
{
    /// <summary>The footprint of one transfer, apart from its last message.</summary>
    public const int MaxBytes = 256 * 1024;

    /// <summary>How long the reply to a stored send waits for its messages to reach a destination.</summary>
    public const int WaitMs = 5000;

    private const int WaitWithoutLeaderMs = 1000;
    private const int RetryMs = 500;

    private readonly long startedMs = source.Services.NowMs;
    private PeerReply? reply;
    private int done;
    private int inFlight;
    private int maxCount = int.MaxValue;
    private long retryMs;
    private string? retryReason;

    public List<(BusEntry Entry, QueueMessage Message)> Copies { get; } = [];

    /// <summary>Gets the dead-letter reasons of the rejected copies, by index.</summary>
    public Dictionary<int, FieldTable> Failures { get; } = [];

    /// <summary>Gets the counts with which a subscription has replied.</summary>
    public BusCounts? Counts { get; private set; }

    /// <summary>Gets whether the destination is so slow that senders no longer wait for it.</summary>
    public bool IsOverdue { get; private set; }

    public string? Problem =>
        IsOverdue ? $"its messages are waiting, because {retryReason ?? $"the {destination.Name.AsQueue} has not responded"}" : null;

    /// <summary>Adds a message, with an origin by which an entity recognizes a repetition.</summary>
    /// <param name="copy">Numbers the copies of one entry for this destination.</param>
    public void Add(BusEntry entry, QueueMessage message, int copy = 0)
    {
        var progress = source.Store.Progress;
        Span<long> origin = stackalloc long[2];
        source.Id.TryWriteBytes(MemoryMarshal.AsBytes(origin));
        origin[1] ^= entry.Offset ^ ((long)copy << 48);

        // A log that has lost records reuses their offsets. Leaders of 0.5.0 do not include the time.
        origin[0] ^= progress.StoresCheckpoints ? entry.EnqueuedMs : 0;
        var isEntity = destination.Kind.HasBusOperations;
        var isRecognized = isEntity && entry.Offset >= progress.UncertainEnd && startedMs - entry.EnqueuedMs < BusStore.OriginWindowMs;
        Copies.Add((entry, message with
        {
            Origin = isEntity ? new Guid(MemoryMarshal.AsBytes(origin)) : null,
            Note = isEntity ? message.Note : null,
            IsResent = message.IsResent || (entry.IsRedelivered && !isRecognized),
        }));
    }

    /// <summary>Continues the transfer, and returns whether it is complete.</summary>
    public bool Advance(long nowMs)
    {
        if (reply is { } received)
        {
            OnReply(received, nowMs);
            reply = null;
            inFlight = 0;
        }

        if (done == Copies.Count)
        {
            return true;
        }

        if (retryMs > nowMs)
        {
            source.Mailbox.WakeAt(retryMs, nowMs);
        }
        else if (inFlight == 0)
        {
            Send();
        }

        if (!IsOverdue)
        {
            var waitedMs = nowMs - startedMs;
            IsOverdue = waitedMs >= WaitMs
                || (waitedMs >= WaitWithoutLeaderMs && (retryReason is not null || source.Services.Outlets.Queues.Locate(destination) < 0));
            source.Mailbox.WakeAt(nowMs + RetryMs, nowMs);
        }

        return false;
    }

    private void Send()
    {
        var isEntity = destination.Kind.HasBusOperations;
        List<QueueMessage> messages = [];
        for (var bytes = 0L; bytes < MaxBytes && messages.Count < Math.Min(maxCount, Copies.Count - done); bytes += messages[^1].Footprint)
        {
            // An ordinary queue does not recognize what an unanswered request has stored.
            var message = Copies[done + messages.Count].Message;
            messages.Add(isEntity || retryReason is null ? message : message with { IsResent = true });
        }

        inFlight = messages.Count;
        PeerMessage request = isEntity ? new SendToEntity(IsTransfer: true, IsCounted: destination.Id == source.Id) : new PublishMessages();
        source.Services.Outlets.Queues.Of(destination)
            .Call(request with { Messages = messages }, (result, _) => source.Mailbox.Post(() => reply = result));
    }

    private void OnReply(PeerReply received, long nowMs)
    {
        // Only a subscription on a node with 0.5.0 can be full.
        var isSubscription = destination.Bus?.Kind == BusKind.Subscription;
        if (received.Error == QueueError.Unavailable || (received.Error == QueueError.Full && isSubscription))
        {
            retryReason = received.Reason;
            retryMs = nowMs + RetryMs;
            return;
        }

        // An entity rejects a request as a whole, although its first messages may fit, or may be stored already.
        if (received.Error is QueueError.Full or QueueError.Disabled && !isSubscription && inFlight > 1)
        {
            maxCount = inFlight / 2;
            return;
        }

        // A subscription that was deleted or disabled gets no messages.
        var isIgnored = isSubscription && received.Error is QueueError.NotFound or QueueError.Disabled;
        for (var index = 0; index < inFlight && !isIgnored; index++)
        {
            var problem = received.Invalid?.GetValueOrDefault(index)
                ?? (received.Overflowed?.Contains(index) == true ? $"the {destination.Name.AsQueue} is full" : received.Reason);
            if (problem is not null)
            {
                Failures[done + index] = BusRecords.Reason("TransferFailed", problem);
            }
        }

        done += inFlight;
        maxCount = received.Error is null ? 2 * inFlight : maxCount;
        retryReason = null;
        Counts = received.Stats?[0].Bus ?? Counts;
    }
}
