using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Losses;

namespace ActorBroker.Queues.WorkQueues;

/// <summary>Publishes a queue's dead letters, or a delay queue's due messages. Each stays in the queue until it is confirmed.</summary>
/// <remarks>Each destination has its own <see cref="LetterLane"/>, so a blocked one holds back only its own messages.</remarks>
internal sealed class DeadLetterSender(
    HostServices services, QueueMailbox mailbox, QueueDefinition queue, QueueCore core, Func<QueueEntry, QueueMessage> read)
{
    /// <summary>The bytes in flight to one destination, and the bytes that one turn reads.</summary>
    private const int WindowBytes = 4 << 20;

    /// <summary>The total in flight, beyond which each destination gets one message at a time.</summary>
    private const int MaxBytesInFlight = 16 * WindowBytes;

    /// <summary>The letters that may wait for their destinations. Each costs about 300 bytes.</summary>
    private const int MaxLetters = 100_000;

    /// <summary>The same for the queue of a stopped route, of which a node can have thousands.</summary>
    private const int MaxHeldLetters = 500;

    /// <summary>The lag up to which new letters wait for a busy destination. Passing it would mean reading its letters twice.</summary>
    private const int PatienceMs = 500;

    /// <summary>The lag at which a destination counts as blocked.</summary>
    private const int BlockedMs = 5000;

    private const int RetryMs = 1000;

    private readonly MessagePublisher publisher = new(services.Outlets, null);
    private readonly Dictionary<(object, bool), LetterLane> lanes = [];
    private readonly HashSet<LetterLane> ready = [];
    private readonly Queue<(LetterLane Lane, long DueMs)> retries = [];
    private readonly int? delayLevel = DelayLevels.LevelOf(queue);
    private readonly StoppedRoute? stopped = StoppedRoute.Of(queue);

    /// <summary>The definitions of this turn. A lane must remember exactly those by which its letters were routed.</summary>
    private TopologyState state = services.Topology.State;

    /// <summary>The permissions at the start of this turn.</summary>
    private object? permissions;

    /// <summary>The busy lane for which new letters wait.</summary>
    private LetterLane? busy;
    private long busyUntilMs;
    private long bytesInFlight;
    private long budget;
    private long sequence;
    private int letters;
    private bool isLastTurn;
    private bool hasWarned;

    /// <summary>Gets why dead letters are being retried; null if none is.</summary>
    public string? Problem => retries.TryPeek(out var next) ? $"its dead letters are waiting, because {next.Lane.Problem}"
        : letters >= MaxLetters ? $"{MaxLetters} of its dead letters are waiting for their destinations"
        : null;

    public Peers.DeadLetterLoss? LastLoss { get; private set; }

    private CreatorAccess Access => services.Topology.Access;

    /// <summary>Sends what is waiting, and returns whether the queue needs another turn.</summary>
    /// <param name="isLast">Whether the queue is about to be deleted, so that nothing can wait for a later turn.</param>
    public bool Send(long nowMs, bool isLast)
    {
        if (!isLast && !services.Topology.IsCurrent)
        {
            mailbox.WakeAt(nowMs + 10, nowMs);
            return false;
        }

        var before = (sequence, letters);
        isLastTurn = isLast;
        if (!ReferenceEquals(state, services.Topology.State) || permissions != Access.Permissions)
        {
            state = services.Topology.State;
            permissions = Access.Permissions;
            ResumeDeniedLanes();
        }

        budget = isLast ? MaxBytesInFlight : WindowBytes;
        ResumeLanes(nowMs);
        foreach (var lane in ready.Count == 0 ? [] : ready.ToArray())
        {
            SendWaiting(lane, nowMs);
        }

        var isRerouting = ready.Count > 0 && ready.Any(static lane => lane.Key.Destination is MissingPermission);
        while (!isRerouting && budget > 0 && core.DeadLetters.Count > 0 && !IsWaitingForLane(nowMs)
            && MayRead(core.DeadLetters.Peek().Entry))
        {
            TakeNext(nowMs);
        }

        publisher.Flush();
        mailbox.WakeAt(retries.TryPeek(out var next) ? next.DueMs : long.MaxValue, nowMs);
        mailbox.WakeAt(IsWaitingForLane(nowMs) ? busyUntilMs : long.MaxValue, nowMs);
        return budget <= 0 || before != (sequence, letters);
    }

    /// <summary>Finishes the letters that wait for a destination or a permission, and returns their number.</summary>
    public int Purge()
    {
        if (stopped is null && !lanes.Values.Any(static lane => lane.HasFailed))
        {
            return 0;
        }

        var before = letters;
        retries.Clear();
        foreach (var lane in lanes.Values.ToList())
        {
            while ((lane.HasFailed || stopped is not null) && lane.Waiting.TryDequeue(out var letter, out _))
            {
                letter.Exit = Exit.Purged;
                Release(letter);
            }

            lane.Problem = null;
            ForgetIfIdle(lane);
        }

        var count = before - letters + core.DeadLetters.Count;
        while (core.DeadLetters.TryDequeue(out var unsent))
        {
            core.Finish(unsent.Entry, Exit.Purged);
        }

        return count;
    }

    /// <summary>Records the letters that still wait when their queue deletes itself.</summary>
    /// <param name="isSent">Whether all others are in flight, and record their own failures.</param>
    public void OnSelfDeleted(bool isSent)
    {
        var waiting = lanes.Values.SelectMany(static lane => lane.Waiting.UnorderedItems).DistinctBy(static one => one.Priority).Count();
        RecordAbandoned(isSent ? waiting + core.DeadLetters.Count : core.DyingCount, Problem ?? "its dead letters were not stored");
    }

    /// <summary>Dead-letters a message that the queue has rejected. Its publisher knows that, so one attempt is enough.</summary>
    public void SendOverflowed(QueueMessage message, long nowMs)
    {
        var routed = LetterRouter.RouteDead(services.Topology.State, Access, queue, core.Settings, message, DeathReason.MaxLength, nowMs);
        routed.Destinations.RemoveAll(static destination => destination.Key is MissingPermission);
        core.Counters.DeadLettered += Math.Min(1, routed.Destinations.Count);
        foreach (var destination in routed.Destinations)
        {
            if (LaneOf(destination.Key, nowMs) is { BytesInFlight: < MaxBytesInFlight } lane)
            {
                Publish(lane, destination, null, routed.Message, nowMs);
            }
        }

        publisher.Flush();
    }

    private void RecordAbandoned(int count, string problem) => _ = services.Context.RecordAsync(
        count == 0 ? null : new(LossKind.Abandoned, queue.Name.AsQueue, count, $"it has deleted itself while {problem}"));

    /// <summary>RabbitMQ drops an at-most-once dead letter for a full queue. Any other letter waits for its destination.</summary>
    private bool MustWait(PublishOutcome outcome, bool isInvalid) => outcome != PublishOutcome.Stored
        && (outcome != PublishOutcome.Overflowed || isInvalid || delayLevel is not null || core.Settings.RetainsDeadLetters);

    private bool IsWaitingForLane(long nowMs) => !isLastTurn && busy is { Waiting.Count: > 0 } && nowMs < busyUntilMs;

    private bool MayRead(QueueEntry entry) => isLastTurn || entry.Message is not null || mailbox.Memory.TryRead(entry.Size);

    private bool HasRoom(LetterLane lane) => lane.Problem is null
        && (isLastTurn || lane.BytesInFlight == 0 || (lane.BytesInFlight < WindowBytes && bytesInFlight < MaxBytesInFlight));

    private LetterLane LaneOf(object destination, long nowMs, bool isInvalid = false) =>
        lanes.GetValueOrDefault((destination, isInvalid)) ?? (lanes[(destination, isInvalid)] = new((destination, isInvalid), nowMs));

    private void ResumeLanes(long nowMs)
    {
        for (var count = retries.Count; count > 0 && (isLastTurn || retries.Peek().DueMs <= nowMs); count--)
        {
            var lane = retries.Dequeue().Lane;
            if (ReferenceEquals(lane.UnroutableIn.State, state) && ReferenceEquals(lane.UnroutableIn.Settings, core.Settings))
            {
                retries.Enqueue((lane, nowMs + RetryMs));
                continue;
            }

            lane.Problem = null;
            ready.Add(lane);
        }
    }

    /// <summary>Letters that wait for a permission must not wait for their retry too, or later ones would overtake them.</summary>
    private void ResumeDeniedLanes()
    {
        for (var count = retries.Count; count > 0; count--)
        {
            var retry = retries.Dequeue();
            if (retry.Lane.Key.Destination is MissingPermission)
            {
                retry.Lane.Problem = null;
                ready.Add(retry.Lane);
            }
            else
            {
                retries.Enqueue(retry);
            }
        }
    }

    private void TakeNext(long nowMs)
    {
        var (entry, reason) = core.DeadLetters.Peek();
        var letter = new Letter(entry, reason, sequence, nowMs) { WasSent = entry.MayBeDeadLettered };
        var routed = Route(letter);
        if (!isLastTurn && permissions != Access.Permissions)
        {
            // The next turn starts with the letters that were denied before this change.
            budget = 0;
            return;
        }

        if (letters >= (stopped is null ? MaxLetters : MaxHeldLetters) && !isLastTurn && FindBacklog(routed) is { } lane)
        {
            // All virtual hosts share a delay queue, so it must not stop for one of them.
            letter.IsPostponed = delayLevel is not null && lane.Key.Destination is not int && nowMs - lane.ProgressMs >= BlockedMs;
            if (!letter.IsPostponed || FindBacklog(routed = Route(letter)) is not null)
            {
                (busy, busyUntilMs) = (lane, nowMs + PatienceMs);
                return;
            }
        }

        core.DeadLetters.Dequeue();
        sequence++;
        letters++;
        letter.Pending++;
        Distribute(letter, routed, nowMs);
        Release(letter);
    }

    /// <summary>Returns a lane in which the letter would have to wait.</summary>
    private LetterLane? FindBacklog(RoutedLetter routed) => routed.Destinations is [] && core.Settings.RetainsDeadLetters
        ? lanes.Values.FirstOrDefault(static lane => lane.Waiting.Count > 0)
        : routed.Destinations.SelectMany(static destination => ((object, bool)[])[(destination.Key, false), (destination.Key, true)])
            .Select(key => lanes.GetValueOrDefault(key)).FirstOrDefault(static lane => lane?.Waiting.Count > 0);

    private RoutedLetter Route(Letter letter)
    {
        var message = read(letter.Entry);
        budget -= message.Footprint;
        message = letter.WasSent ? message with { IsResent = true } : message;
        return letter.IsPostponed ? LetterRouter.Postpone(message, letter.LeftMs)
            : delayLevel is { } level ? LetterRouter.RouteDelayed(state, Access, level, message, letter.LeftMs)
            : stopped is not null ? LetterRouter.RouteHeld(state, Access, stopped, message)
            : LetterRouter.RouteDead(state, Access, queue, core.Settings, message, letter.Reason, letter.LeftMs);
    }

    /// <summary>Enters a letter in the lanes of the destinations that are new to it.</summary>
    private void Distribute(Letter letter, RoutedLetter routed, long nowMs)
    {
        if (routed.Destinations is [] && letter.Destinations is [])
        {
            OnUnroutable(letter, routed, nowMs);
        }

        var known = letter.Destinations.Count == 0 ? null : letter.Destinations.ToHashSet();
        foreach (var destination in routed.Destinations.Where(destination => known?.Contains(destination.Key) != true))
        {
            var lane = LaneOf(destination.Key, nowMs);
            letter.Destinations.Add(destination.Key);
            letter.Pending++;
            if (lane.Waiting.Count == 0 && HasRoom(lane))
            {
                Publish(lane, destination, letter, routed.Message, nowMs);
                continue;
            }

            Park(lane, letter);
            if (lane.Problem is null && nowMs < lane.ProgressMs + PatienceMs)
            {
                (busy, busyUntilMs) = (lane, lane.ProgressMs + PatienceMs);
            }
        }
    }

    private void OnUnroutable(Letter letter, RoutedLetter routed, long nowMs)
    {
        var message = routed.Message;
        var exchange = message.Schedule?.Exchange ?? message.Exchange;
        var problem = $"exchange '{exchange}' has no destination for routing key '{message.RoutingKey}'";
        if (routed.IsAbandoned)
        {
            letter.Exit = Exit.Lost;
            _ = services.Context.RecordAsync(
                new(LossKind.Abandoned, stopped!.Description, 1, "it was deleted while messages waited for it"));
            return;
        }

        if (stopped is not null || core.Settings is not { RetainsDeadLetters: true, DeadLetterExchange: not null })
        {
            Drop(letter, problem);
            return;
        }

        // Letters share a lane if one binding will route them all.
        var lane = LaneOf(routed.DependsOnHeaders ? letter : (exchange, message.RoutingKey), nowMs);
        lane.UnroutableIn = (state, core.Settings);
        letter.Pending++;
        Retry(lane, letter, problem, nowMs);
    }

    private void SendWaiting(LetterLane lane, long nowMs)
    {
        while (HasRoom(lane) && lane.Waiting.Count > 0)
        {
            if (budget <= 0 || !MayRead(lane.Waiting.Peek().Entry))
            {
                return;
            }

            var letter = lane.Waiting.Dequeue();
            var routed = Route(letter);
            if (routed.Destinations.FindIndex(destination => destination.Key.Equals(lane.Key.Destination)) is >= 0 and var index)
            {
                Publish(lane, routed.Destinations[index], letter, routed.Message, nowMs);
                continue;
            }

            // The bindings have changed while it waited.
            letter.Destinations.Remove(lane.Key.Destination);
            Distribute(letter, routed, nowMs);
            Release(letter);
        }

        ready.Remove(lane);
        ForgetIfIdle(lane);
    }

    private void Publish(LetterLane lane, Destination destination, Letter? letter, QueueMessage message, long sentMs)
    {
        if (destination.Key is MissingPermission missing)
        {
            Retry(lane, letter!, missing.Reason, sentMs);
            return;
        }

        var bytes = message.Footprint;
        lane.BytesInFlight += bytes;
        bytesInFlight += bytes;
        var isLast = isLastTurn && letter is not null;
        destination.Publish!(publisher, message, new Attempt((outcome, problem, isInvalid) =>
        {
            // The mailbox of a deleted queue runs nothing.
            if (isLast && MustWait(outcome, isInvalid))
            {
                RecordAbandoned(1, $"a dead letter was not stored: {problem}");
            }

            mailbox.Post(() => OnCompleted(outcome, problem, isInvalid));
        }));

        void OnCompleted(PublishOutcome outcome, string? problem, bool isInvalid)
        {
            lane.BytesInFlight -= bytes;
            bytesInFlight -= bytes;
            lane.ProgressMs = outcome == PublishOutcome.Stored ? sentMs : lane.ProgressMs;
            lane.HasFailed &= outcome != PublishOutcome.Stored || lane.Problem is not null;
            if (letter is not null)
            {
                OnOutcome(lane, letter, outcome, problem, isInvalid);
            }

            if (lane.Waiting.Count > 0)
            {
                ready.Add(lane);
            }

            ForgetIfIdle(lane);
        }
    }

    private void OnOutcome(LetterLane lane, Letter letter, PublishOutcome outcome, string? problem, bool isInvalid)
    {
        if (MustWait(outcome, isInvalid))
        {
            // A message that the destination rejects, as for its schema or its size, waits without holding up others.
            isInvalid |= outcome == PublishOutcome.Failed;
            letter.WasSent |= outcome == PublishOutcome.Unknown;
            Retry(LaneOf(lane.Key.Destination, services.NowMs, isInvalid), letter, problem!, services.NowMs);
            return;
        }

        if (outcome != PublishOutcome.Stored)
        {
            Drop(letter, problem!);
        }

        Release(letter);
    }

    private static void Drop(Letter letter, string problem)
    {
        letter.Exit = Exit.Dropped;
        letter.Problem ??= problem;
    }

    private void Retry(LetterLane lane, Letter letter, string problem, long nowMs)
    {
        if (lane.Problem is null)
        {
            retries.Enqueue((lane, nowMs + RetryMs));
        }

        lane.Problem = problem;
        lane.HasFailed = true;
        Park(lane, letter);
    }

    private void Park(LetterLane lane, Letter letter)
    {
        core.Evict(letter.Entry);
        lane.Waiting.Enqueue(letter, letter.Sequence);
    }

    private void ForgetIfIdle(LetterLane lane)
    {
        if (lane is { Waiting.Count: 0, BytesInFlight: 0 })
        {
            lanes.Remove(lane.Key);
            ready.Remove(lane);
        }
    }

    private void Release(Letter letter)
    {
        if (--letter.Pending > 0)
        {
            return;
        }

        letters--;
        core.Finish(letter.Entry, letter.Exit);
        if (letter.Problem is not { } problem || stopped is not null)
        {
            return;
        }

        LastLoss = delayLevel is null ? new(services.NowMs, problem) : null;
        if (!hasWarned)
        {
            hasWarned = true;
            QueueTrace.Dropping(services.Logger, delayLevel is null ? queue.Name.AsQueue : "delayed-message exchange", problem);
        }
    }

    private sealed class Attempt(Action<PublishOutcome, string?, bool> completed) : Publication
    {
        private bool isInvalid;

        public override void OnInvalid(Guid queue) => isInvalid = true;

        protected override void OnCompleted(PublishOutcome outcome, string? reason) => completed(outcome, reason, isInvalid);
    }
}
