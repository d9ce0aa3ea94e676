using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Filters;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Losses;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Copies a topic's messages to its subscriptions, each at its own pace.</summary>
internal sealed class TopicFanOut(TransferSource source, EntityWriter writer)
{
    /// <summary>The footprint of the copies in flight, which the subscriptions share equally.</summary>
    private const int MaxBytesInFlight = 8 << 20;

    private const int MaxFinishedInTurn = 8192;

    /// <summary>The share of a topic's limits up to which it keeps messages for other users' stopped subscriptions.</summary>
    private const double NearlyFull = 0.75;

    private readonly BusStore store = source.Store;
    private readonly TopicCursors cursors = source.Store.Cursors;
    private readonly EntityName name = BusEntity.NameOf(source.Store.Settings.Path);
    private Dictionary<Guid, Subscriber> subscribers = [];
    private object? definitions;

    public TopicUsage Usage { get; } = new(source.Services, source.Mailbox);

    /// <summary>Gets why messages are being retried; null if none is.</summary>
    public string? Problem => subscribers.Values.FirstOrDefault(static one => one.Transfer is { IsOverdue: true })?.Transfer!.Problem;

    public DeadLetterLoss? LastLoss { get; private set; }

    /// <summary>Returns the offset below which all subscriptions have their copies, apart from those that lag.</summary>
    public long FindSentEnd() => definitions is null
        ? 0
        : subscribers.Values.Where(static one => !one.IsLagging && !one.IsStopped)
        .Min(one => (long?)cursors[one.Queue.Id]) ?? long.MaxValue;

    /// <param name="state">The current definitions.</param>
    public void Advance(TopologyState state, long nowMs)
    {
        Follow(state);
        foreach (var subscriber in subscribers.Values)
        {
            Continue(subscriber, nowMs);
            CheckAccess(subscriber, state, nowMs);
        }

        // The subscriptions at one position share a read.
        foreach (var group in subscribers.Values.Where(static one => one.IsIdle && !one.IsStopped).GroupBy(one => cursors[one.Queue.Id]))
        {
            Start(group.Key, group, nowMs);
        }

        var passed = cursors.ListPassed().Take(MaxFinishedInTurn).ToList();
        passed.ForEach(entry => store.Finish(entry, Exit.Moved));
        source.Core.Counters.Delivered += passed.Count;
        source.Core.Counters.Acknowledged += passed.Count;
        if (passed.Count == MaxFinishedInTurn)
        {
            source.Mailbox.Post();
        }
    }

    private void Follow(TopologyState state)
    {
        var hasChanged = definitions != state.Queues;
        if (hasChanged)
        {
            var current = state.SubscriptionsOf(name).ToList();
            definitions = state.Queues;
            subscribers = current.ToDictionary(static queue => queue.Id, queue => subscribers.GetValueOrDefault(queue.Id) ?? new(queue));
            current.ForEach(queue => subscribers[queue.Id].Queue = queue);
            Usage.Follow(current);
        }

        cursors.Follow(hasChanged ? subscribers.Keys : null);
    }

    /// <summary>The messages of a stopped subscription wait, until they would make another user's topic reject its senders.</summary>
    private void CheckAccess(Subscriber subscriber, TopologyState state, long nowMs)
    {
        var access = source.Services.Topology.Access;
        var queue = subscriber.Queue;
        var denial = access.FindDenial(queue, FlowRole.Subscription);
        subscriber.IsStopped = denial is not null;
        denial ??= access.FindDenial(queue, FlowRole.Forwarding);
        if (denial is null || !subscriber.IsIdle || cursors[queue.Id] >= store.Ledger.End)
        {
            return;
        }

        source.Mailbox.WakeAt(nowMs + TransferSource.PermissionPollMs, nowMs);
        if (state.Queues.GetValueOrDefault(name) is { } topic && topic.Creator != queue.Creator && IsNearlyFull(topic))
        {
            subscriber.IsStopped = true;
            var count = Gather(cursors[queue.Id], out var end).Count;
            source.Core.Counters.Dropped += count;
            var loss = new DeadLetterLoss(nowMs, $"it is nearly full, and {denial}", "the copies for a subscription");
            _ = source.Services.Context.RecordAsync(
                count == 0 ? null : new(LossKind.Overflowed, $"the {queue.Bus!.Description}", count,
                    $"its topic is nearly full, and {denial}"));

            if (LastLoss?.Subject != loss.Subject)
            {
                QueueTrace.Dropping(source.Services.Logger, name.AsQueue, loss.Reason);
            }

            LastLoss = loss;
            if (end > cursors[queue.Id])
            {
                cursors.Advance(queue.Id, end);
                source.Mailbox.Post();
            }
        }
    }

    private bool IsNearlyFull(QueueDefinition topic)
    {
        var context = source.Services.Context;
        var account = (context.Node.Gateway as IUserGateway)?.StorageOfTopic(topic.Topic!);
        return store.Totals.Bytes + Usage.Bytes > NearlyFull * (store.Settings.MaxSizeMegabytes << 20)
            || store.Totals.Count + Usage.Fullest.Count > NearlyFull * context.Options.Azure.MaxMessages
            || account?.UsedBytes > NearlyFull * account?.LimitBytes;
    }

    private void Start(long cursor, IEnumerable<Subscriber> group, long nowMs)
    {
        var entries = Gather(cursor, out var end);
        if (end == cursor || (entries is [.., var last] && !(source.Core.MayHandOut(last) && source.Mailbox.Memory.TryRead(last.Size))))
        {
            return;
        }

        var messages = entries.ConvertAll(entry => (Entry: entry, Message: source.Log.Read(entry) with { Note = null }));
        foreach (var subscriber in group)
        {
            subscriber.Transfer = new(source, subscriber.Queue);
            subscriber.End = end;
            messages.ForEach(one => AddCopies(subscriber, one.Entry, one.Message, nowMs));
            Continue(subscriber, nowMs);
        }

        // A subscription whose rules have matched nothing gets no reply that would continue it.
        if (end < cursors.EndFrom(end) && group.Any(static one => one.IsIdle))
        {
            source.Mailbox.Post();
        }
    }

    private List<BusEntry> Gather(long cursor, out long end)
    {
        List<BusEntry> entries = [];
        var remainingBytes = Math.Min(EntityTransfer.MaxBytes, MaxBytesInFlight / subscribers.Count);
        end = cursors.EndFrom(cursor);
        foreach (var entry in cursors.From(cursor))
        {
            if (remainingBytes < 0 || entries.Count == BusCore.MaxTransferCount)
            {
                end = entry.Offset;
                break;
            }

            entries.Add(entry);
            remainingBytes -= entry.Size + QueueMessage.OverheadBytes;
        }

        return entries;
    }

    private void AddCopies(Subscriber subscriber, BusEntry entry, QueueMessage message, long nowMs)
    {
        var settings = subscriber.Queue.Bus!;
        if (settings.Grid?.Filter is { } filter && !GridMatcher.Matches(filter, message))
        {
            return;
        }

        var count = 0;
        var copies = RuleEvaluator.Apply(settings.Rules, message, new(entry.Sequence, entry.EnqueuedMs, name.Name), out var failures);
        foreach (var copy in copies)
        {
            subscriber.Transfer!.Add(entry, copy, count++);
        }

        foreach (var (failed, reason, description) in failures)
        {
            if (settings.DeadLettersOnFilterError)
            {
                var letter = BusRecords.WithProperties(failed, BusRecords.Reason(reason, description));
                subscriber.Transfer!.Add(entry, letter with { Note = new(Part: Subqueue.DeadLetters) }, count++);
            }
            else
            {
                Drop($"a rule of the {settings.Description} has failed: {description}", nowMs);
            }
        }
    }

    private void Continue(Subscriber subscriber, long nowMs)
    {
        if (subscriber.Transfer is { } transfer)
        {
            var isComplete = transfer.Advance(nowMs);
            subscriber.IsLagging |= transfer.IsOverdue;
            if (!isComplete)
            {
                return;
            }

            subscriber.Transfer = null;
            Usage.Report(subscriber.Queue.Id, transfer.Counts);
            foreach (var (index, reason) in transfer.Failures)
            {
                DeadLetter(subscriber, BusRecords.WithProperties(transfer.Copies[index].Message, reason), nowMs);
            }
        }

        if (subscriber is { End: { } end, PendingLetters: 0 })
        {
            cursors.Advance(subscriber.Queue.Id, end);
            subscriber.End = null;
            subscriber.IsLagging &= store.Ledger.End - end > BusCore.MaxTransferCount;
        }
    }

    /// <summary>Stores a rejected copy in the topic. The subscription's cursor waits for that.</summary>
    private void DeadLetter(Subscriber subscriber, QueueMessage copy, long nowMs)
    {
        var letter = copy with { Origin = null, Note = new(Part: Subqueue.TransferDeadLetters) { EnqueuedMs = nowMs } };
        subscriber.PendingLetters++;
        source.Core.Counters.DeadLettered++;
        writer.Add(new(letter.Footprint, batch => batch.Records.Add(letter), (offset, failure) =>
        {
            subscriber.PendingLetters--;
            if (failure is not null)
            {
                Drop($"its topic rejects them: {failure}", nowMs);
                _ = source.Services.Context.RecordAsync(
                    new(LossKind.Rejected, name.AsQueue, 1, $"its topic has rejected a transfer dead letter: {failure}"));
            }
        }));
    }

    private void Drop(string reason, long nowMs)
    {
        source.Core.Counters.Dropped++;
        LastLoss = new(nowMs, reason);
    }

    private sealed class Subscriber(QueueDefinition queue)
    {
        public QueueDefinition Queue { get; set; } = queue;

        public EntityTransfer? Transfer { get; set; }

        /// <summary>Gets or sets the cursor after the current transfer.</summary>
        public long? End { get; set; }

        public int PendingLetters { get; set; }

        /// <summary>Gets or sets whether the subscription was overdue, and has not caught up.</summary>
        public bool IsLagging { get; set; }

        /// <summary>Gets or sets whether the subscription gets no copies, because its creator is missing a permission.</summary>
        public bool IsStopped { get; set; }

        public bool IsIdle => End is null;
    }
}
