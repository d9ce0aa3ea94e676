using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Publishes a queue's dead letters, or a delay queue's due messages. Each stays in the queue until it is confirmed.</summary>
internal sealed class DeadLetterSender(
    HostServices services, QueueMailbox mailbox, QueueDefinition queue, QueueCore core, QueueProgress? progress,
    Func<QueueEntry, QueueMessage> read)
{
    private const int MaxBytesInFlight = 4 << 20;
    private const int MaxBytesWithoutRetry = 16 * MaxBytesInFlight;
    private const int RetryMs = 1000;

    private readonly MessagePublisher publisher = new(services.Outlets, null);
    private readonly Queue<(QueueEntry Entry, DeathReason Reason, bool WasSent, long DueMs)> retries = [];

    /// <summary>The queues that have rejected a waiting message's schema. Its other destinations must not get it again.</summary>
    private readonly Dictionary<QueueEntry, List<Guid>> invalidAt = [];
    private readonly int? delayLevel = DelayLevels.LevelOf(queue);
    private long bytesInFlight;
    private bool hasWarned;

    /// <summary>Gets why dead letters are being retried; null if none is.</summary>
    public string? Problem { get => retries.Count > 0 ? field : null; private set; }

    public Peers.DeadLetterLoss? LastLoss { get; private set; }

    /// <summary>Sends what is waiting, and returns whether any message was finished.</summary>
    /// <param name="isLast">Whether the queue is about to be deleted, so that nothing can wait for a later turn.</param>
    public bool Send(long nowMs, bool isLast)
    {
        var (before, maxBytes) = (core.DyingCount, isLast ? MaxBytesWithoutRetry : MaxBytesInFlight);
        if (!isLast && !services.Topology.IsCurrent)
        {
            mailbox.WakeAt(before > 0 ? nowMs + 10 : long.MaxValue, nowMs);
            return false;
        }

        while (bytesInFlight < maxBytes && retries.TryPeek(out var retry) && (isLast || retry.DueMs <= nowMs))
        {
            retries.Dequeue();
            Send(retry.Entry, retry.Reason, retry.WasSent, nowMs);
        }

        while (bytesInFlight < maxBytes && core.DeadLetters.TryDequeue(out var letter))
        {
            Send(letter.Entry, letter.Reason, progress?.WasReserved(letter.Entry.Offset) == true, nowMs);
        }

        publisher.Flush();
        mailbox.WakeAt(bytesInFlight < MaxBytesInFlight && retries.TryPeek(out var next) ? next.DueMs : long.MaxValue, nowMs);
        return core.DyingCount < before;
    }

    /// <summary>Dead-letters a message that the queue has rejected. Its publisher knows that, so one attempt is enough.</summary>
    public void SendOverflowed(QueueMessage message, long nowMs)
    {
        if (bytesInFlight < MaxBytesWithoutRetry && Route(message, DeathReason.MaxLength, nowMs) is ({ Count: > 0 } route, var letter))
        {
            publisher.Publish(route, letter, Track(null, DeathReason.MaxLength, letter));
            publisher.Flush();
        }
    }

    private void Send(QueueEntry entry, DeathReason reason, bool wasSent, long nowMs)
    {
        var message = read(entry);
        message = wasSent ? message with { IsResent = true } : message;
        if (delayLevel is { } level && message.Schedule is { } schedule && DelayLevels.Next(schedule, nowMs) is { } next && next < level)
        {
            publisher.Delay(next, message, Track(entry, reason, message));
            return;
        }

        var (route, letter) = delayLevel is null ? Route(message, reason, nowMs) : RouteDue(message);
        if (invalidAt.Remove(entry, out var rejecting) && route is not null && route.Queues.Exists(target => rejecting.Contains(target.Id)))
        {
            route.Queues.RemoveAll(target => !rejecting.Contains(target.Id));
            route.Topics.Clear();
            route.Replies.Clear();
            route.Delays.Clear();
        }

        if (route is { Count: > 0 })
        {
            publisher.Publish(route, letter, Track(entry, reason, letter));
        }
        else
        {
            var problem =
                $"exchange '{message.Schedule?.Exchange ?? letter.Exchange}' has no destination for routing key '{letter.RoutingKey}'";
            OnFailed(entry, reason, problem, core.Settings.RetainsDeadLetters && core.Settings.DeadLetterExchange is not null, wasSent);
        }
    }

    private (MessageRoute? Route, QueueMessage Letter) Route(QueueMessage message, DeathReason reason, long nowMs)
    {
        var (state, letter) = (services.Topology.State, DeathHistory.ToDeadLetter(message, queue.Name.Name, core.Settings, reason, nowMs));
        if (core.Settings.DeadLetterExchange is not { } name || state.FindExchange(queue.Name with { Name = name }) is not { } exchange)
        {
            return (null, letter);
        }

        var route = MessageRouter.Route(state, exchange, letter);
        route.Queues.RemoveAll(target => DeathHistory.IsCycle(letter, target.Name.Name));
        return (route, letter);
    }

    /// <summary>The delay becomes negative, as with RabbitMQ's plug-in, so that no exchange delays the message again.</summary>
    private (MessageRoute? Route, QueueMessage Message) RouteDue(QueueMessage message)
    {
        var state = services.Topology.State;
        if (message.Schedule is not { } schedule || state.FindExchange(new(schedule.VirtualHost, schedule.Exchange)) is not { } exchange)
        {
            return (null, message);
        }

        var headers = message.Properties.Headers ?? FieldTable.Empty;
        var negated = headers[MessageRouter.DelayHeader] is int ms ? (object)-ms : -MessageRouter.DelayOf(message);
        headers = headers.With(MessageRouter.DelayHeader, negated);
        var due = message with { Schedule = null, Properties = message.Properties with { Headers = headers } };
        return (MessageRouter.Route(state, exchange, due), due);
    }

    private SentLetter Track(QueueEntry? entry, DeathReason reason, QueueMessage letter)
    {
        var bytes = letter.Footprint;
        bytesInFlight += bytes;
        return new((outcome, problem, rejecting) => mailbox.Post(() =>
        {
            bytesInFlight -= bytes;
            core.Counters.DeadLettered += outcome == PublishOutcome.Stored ? 1 : 0;
            if (entry is not null && outcome == PublishOutcome.Stored)
            {
                core.Finish(entry);
            }
            else if (entry is not null && outcome == PublishOutcome.Failed && rejecting is not null)
            {
                // Its publisher has a confirm, so the message waits for the schema, or for a change to the validation.
                invalidAt[entry] = rejecting;
                OnFailed(entry, reason, problem!, isRetained: true, wasSent: true);
            }
            else if (entry is not null)
            {
                OnFailed(entry, reason, problem!, outcome == PublishOutcome.Unknown || core.Settings.RetainsDeadLetters, wasSent: true);
            }
        }));
    }

    private void OnFailed(QueueEntry entry, DeathReason reason, string problem, bool isRetained, bool wasSent)
    {
        if (isRetained)
        {
            retries.Enqueue((entry, reason, wasSent, services.NowMs + RetryMs));
            Problem = $"its dead letters are waiting, because {problem}";
            return;
        }

        core.Counters.Dropped++;
        LastLoss = delayLevel is null ? new(services.NowMs, problem) : null;
        core.Finish(entry);
        if (!hasWarned)
        {
            hasWarned = true;
            QueueTrace.Dropping(services.Logger, delayLevel is null ? queue.Name.AsQueue : "delayed-message exchange", problem);
        }
    }

    private sealed class SentLetter(Action<PublishOutcome, string?, List<Guid>?> completed) : Publication
    {
        private List<Guid>? rejecting;

        public override void OnInvalid(Guid queue)
        {
            lock (this)
            {
                (rejecting ??= []).Add(queue);
            }
        }

        protected override void OnCompleted(PublishOutcome outcome, string? reason) => completed(outcome, reason, rejecting);
    }
}
