using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>A loaded Service Bus entity: the shell that connects its core to its log and its channels.</summary>
/// <remarks>It also serves the requests of an ordinary queue, so that every protocol can use it.</remarks>
internal sealed class ActiveEntity : IActiveQueue
{
    /// <summary>The reads of the log in one turn, after which other work on the thread pool may run.</summary>
    private const int MaxReadsInTurn = 8;

    /// <summary>The number of finished records behind a long-lived entry at which it is copied to the end of the log.</summary>
    private const int MinFinishedToRelocate = 10_000;
    private const int MaxRelocationsInTurn = 1024;

    private readonly HostServices services;
    private readonly QueueMailbox mailbox;
    private readonly ILeaderLog log;
    private readonly BusStore store;
    private readonly BusCore core;
    private readonly EntityParts parts;
    private readonly EntityChanges changes;
    private readonly EntityQueries queries;
    private readonly EntityConsumers consumers = new();
    private readonly ExpiryGate expiry;
    private readonly Action wake;
    private readonly ClaimGate claims;
    private readonly List<(HostChannel Channel, PeerMessage Request, long End)> waiting = [];
    private QueueDefinition queue;
    private long usedMs;
    private long turnMs;
    private bool isServing;

    public ActiveEntity(HostServices services, QueueMailbox mailbox, QueueDefinition queue, ILeaderLog log, ShareProgressState stored)
    {
        expiry = new(services.Context.Time, mailbox);
        (this.services, this.mailbox, this.queue, this.log, usedMs, wake) =
            (services, mailbox, queue, log, services.NowMs, () => mailbox.Post());
        var (progress, limits) =
            (ProgressWriter.Resume(services, queue, log, stored), new BusLimits(MaxMessages, services.Options.MaxUnacknowledged));
        store = new(queue.Bus!, Math.Max(stored.StartOffset, log.StartOffset), progress, limits, usedMs);
        core = new(store, consumers, limits.MaxLocks, Random.Shared);
        var reader = new EntityLog(queue, log, store);
        parts = new(store, core, reader, new(services.Appends, mailbox, log, reader, store),
            new(services, mailbox, log, store, progress), new(services, mailbox, queue.Id, store, core, reader));
        (changes, queries) = (new(services, mailbox, parts), new(parts));
        (consumers.Core, consumers.Queries, consumers.Changes) = (core, queries, changes);
        claims = new(services, mailbox, queue.Id, log, progress, new EntityClaims(services, store, consumers, Receive));
    }

    public bool IsRetired { get; private set; }

    public bool HasRecordsToFree => log.StartOffset < store.StartOffset;

    public QueueStats Stats
    {
        get
        {
            var (index, blocker) =
                (store.Index, parts.Writer.Blocker ?? (IsPaused ? $"it has more than {MaxMessages} messages (azure.max-messages)" : null));
            var problem = blocker ?? changes.Problem ?? parts.Forwarder.Problem
                ?? (services.NowMs - store.IdsOverflowedMs < DeadLetterLoss.ReportedMs
                    ? $"it can miss duplicates, because their window has more than {MaxMessages} message ids (azure.max-messages)"
                    : log.UnsafeSettings is { } found ? $"in its topic {queue.Topic}, {found}" : null);
            return new(
                queue.Id, services.Context.NodeId, index.ReadyCount, index.ReadyBytes, index.LockedCount, index.MovingCount,
                core.ConsumerCount, index.ReadyIn(Subqueue.Main)
                    .Min?.EnqueuedMs, core.Counters with { Published = parts.Writer.Admitted }, problem)
            {
                IsBlocked = blocker is not null,
                LastLoss = parts.Forwarder.LastLoss,
                Bus = new(
                    index.CountOf(BusState.Active), index.CountOf(BusState.Deferred), index.CountOf(BusState.Scheduled),
                    index.CountOf(Subqueue.DeadLetters), index.CountOf(BusState.Outgoing), index.CountOf(Subqueue.TransferDeadLetters),
                    store.Sessions.Count, index.Bytes, usedMs),
            };
        }
    }

    private int MaxMessages => services.Context.Options.Azure.MaxMessages;

    /// <summary>
    /// Gets whether Kafka's producers have written more than fits into memory. The rest is read as messages are
    /// finished.
    /// </summary>
    /// <remarks>A new leader reads further than its predecessor could, so that it sees all that one's changes.</remarks>
    private bool IsPaused => parts.Log.IsBehind && !parts.Writer.AwaitsReader && !parts.Writer.IsInFlight
        && store.Ledger.Count >= (isServing ? MaxMessages : (2L * MaxMessages) + 1_000_000);

    public void Handle(HostChannel channel, PeerMessage message) => claims.Receive(channel, message);

    public void Detach(HostChannel channel) => claims.Receive(channel, new ChannelEnded(""));

    public void EndTurn()
    {
        if (log.StartOffset > Math.Min(store.StartOffset, parts.Log.Position))
        {
            throw new IOException($"records were deleted from topic {queue.Topic}");
        }

        if (expiry.Refresh())
        {
            store.Index.SuspendExpiry(expiry.IsSuspended);
            usedMs = services.NowMs;
        }

        var nowMs = services.NowMs;
        FollowSettings(nowMs);
        parts.Progress.BeginTurn();
        store.Caches = isServing && (core.ConsumerCount > 0 || EntityForwarder.Forwards(store.Settings));
        for (var reads = 0; reads < MaxReadsInTurn && Collect(nowMs); reads++)
        {
            parts.Log.Advance();
        }

        if (isServing = isServing || parts.Log.IsLoaded || IsPaused)
        {
            Serve(nowMs);
        }

        if (!parts.Writer.IsInFlight)
        {
            // Kafka's producers append without the entity's knowledge. Its own appends bring their own turns.
            log.Watch(wake);
            if (parts.Log.IsBehind && !IsPaused)
            {
                mailbox.Post();
            }
        }
    }

    public void Maintain(bool isIdle)
    {
        store.Forget(services.Context.Time.ExpiryNowMs());
        if (isServing && parts.Writer.IsIdle && claims.IsIdle)
        {
            store.Relocate(MinFinishedToRelocate, MaxRelocationsInTurn);
        }

        if (isServing)
        {
            parts.Progress.Trim(services.NowMs);
        }

        if (isIdle)
        {
            store.TrimExcess();
            parts.Log.TrimExcess();
        }
    }

    public Task CloseAsync() => IsRetired || claims.IsRecovering ? Task.CompletedTask : parts.Progress.CloseAsync();

    /// <summary>Completes a stored batch, and returns whether the log must be read.</summary>
    private bool Collect(long nowMs)
    {
        parts.Writer.Collect(nowMs);
        return !parts.Writer.IsInFlight && parts.Log.IsBehind && !IsPaused;
    }

    private void FollowSettings(long nowMs)
    {
        if (services.Topology.State.Queues.GetValueOrDefault(queue.Name) is { } latest && latest.Id == queue.Id
            && latest.Bus!.Revision != store.Settings.Revision)
        {
            (queue, store.Settings, usedMs) = (latest, latest.Bus, nowMs);
            core.CheckConsumers();
        }
    }

    private void Serve(long nowMs)
    {
        parts.Writer.Collect(nowMs);
        turnMs = nowMs;
        claims.Advance(nowMs);
        if (claims.IsRecovering)
        {
            return;
        }

        Advance(nowMs);
        if (waiting.Count > 0)
        {
            waiting.RemoveAll(one => one.Channel.IsEnded || IsRetired
                || ((parts.Log.Position >= one.End || IsPaused) && Run(one.Channel, one.Request, nowMs, TryServe)));
            Advance(nowMs);
        }

        parts.Forwarder.Advance(nowMs);
        changes.EndTurn(nowMs);
        if (!IsPaused)
        {
            parts.Writer.Flush(nowMs);
        }

        var idleMs = FindIdleEnd(nowMs);
        if (idleMs <= nowMs && store.Progress.NeedsConfirmation)
        {
            // The clients may have moved to another leader. Only a successful write proves that they have not.
            (idleMs, store.Progress.IsUrgent) = (long.MaxValue, true);
        }

        IsRetired |= idleMs <= nowMs;
        parts.Progress.EndTurn(nowMs);
        mailbox.WakeAt(Math.Min(idleMs, core.NextDeadlineMs), nowMs);
    }

    private void Receive(HostChannel channel, PeerMessage request) => Run(channel, request, turnMs, Accept);

    private void Advance(long nowMs)
    {
        core.Advance(nowMs);
        consumers.Flush();
    }

    /// <summary>Returns the time at which the entity has been unused for too long.</summary>
    private long FindIdleEnd(long nowMs)
    {
        if (store.Settings is not { IdleTimeoutMs: { } timeoutMs } settings)
        {
            return long.MaxValue;
        }

        var state = services.Topology.State;
        var isInUse = core.ConsumerCount + store.Index.LockedCount + store.Index.MovingCount + store.Index.CountOf(BusState.Scheduled) > 0
            || !parts.Writer.IsIdle || store.Index.Outgoing.Count > 0 || state.SubscriptionsOf(queue.Name).Any()
            || (settings.ForwardTo is { } target && state.FindEntity(target) is not null);
        usedMs = isInUse ? nowMs : usedMs;
        return usedMs + Math.Min(timeoutMs, long.MaxValue - usedMs);
    }

    private static bool Run(HostChannel channel, PeerMessage request, long nowMs, Func<HostChannel, PeerMessage, long, bool> serve)
    {
        try
        {
            return serve(channel, request, nowMs);
        }
        catch (QueueException error)
        {
            // The clients of other protocols know fewer kinds of error.
            var isKnown = request is BusRequest || error.Kind == QueueError.Unavailable;
            channel.Reply(request, request is PublishMessages && error.Kind == QueueError.Full
                ? new() { Overflowed = [.. Enumerable.Range(0, request.Messages.Count)] }
                : PeerReply.Failed(isKnown ? error.Kind : QueueError.PreconditionFailed, error.Message));
            return true;
        }
    }

    private bool Accept(HostChannel channel, PeerMessage message, long nowMs)
    {
        var isUse = message is not (DescribeQueue { IsUse: false } or PeekMessages or ChannelEnded)
            && !(message is SendToEntity && store.Settings.Kind == BusKind.Subscription);
        usedMs = isUse || core.ConsumerCount > 0 ? nowMs : usedMs;
        switch (message)
        {
            case ChannelEnded:
                consumers.Detach(channel);
                break;
            case PublishMessages or SendToEntity:
                changes.Send(channel, message, queue);
                break;
            case ReserveSequences reserve:
                changes.Reserve(channel, reserve);
                break;
            case ChangeEntity change when changes.TryChange(channel, change, nowMs):
                break;
            case SubscribeConsumer subscribe:
                consumers.Subscribe(channel, subscribe, nowMs);
                break;
            case GrantCredit grant:
                Grant(channel, grant);
                break;
            case SettleMessages settle:
                ReplyWhenStored(channel, settle, new() { Count = consumers.Settle(channel, settle) });
                Grant(channel, settle.Grant);
                break;
            case CancelConsumer cancel:
                consumers.Cancel(channel, cancel);
                ReplyWhenStored(channel, cancel, new());
                break;
            default:
                waiting.Add((channel, message, log.StableOffset));
                break;
        }

        return true;
    }

    private void Grant(HostChannel channel, GrantCredit? grant)
    {
        if (grant is not null && consumers.Owns(channel, grant.Holder))
        {
            core.Grant(grant.Holder, grant.Credit, grant.Bytes);
        }
    }

    private void ReplyWhenStored(HostChannel channel, PeerMessage request, PeerReply reply)
    {
        if (request.Id != 0)
        {
            changes.WhenStored(() => channel.Reply(request, reply));
        }
    }

    /// <returns>False if the request must wait.</returns>
    private bool TryServe(HostChannel channel, PeerMessage request, long nowMs)
    {
        switch (request)
        {
            case ChangeEntity change:
                return changes.TryChange(channel, change, nowMs);
            case DescribeQueue or RetireQueue when !store.Progress.TryConfirm():
            case DrainConsumer when core.IsWaiting:
            case AwaitMessages when core.PeekReady(Subqueue.Main, nowMs) is null:
                return false;
            case DrainConsumer drain:
                var consumer = consumers.Owns(channel, drain.Holder) ? core.Find(drain.Holder) : null;
                Grant(channel, new(drain.Holder, -consumer?.Holder.Credit ?? 0, 0));
                consumers.Send(consumer, () => channel.Reply(drain, new()));
                return true;
            case GetMessages get:
                consumers.Adopt(channel, get.Holder);
                break;
        }

        if (Query(request, nowMs) is not { } reply)
        {
            return false;
        }

        if (request is PurgeQueue or DeleteOldMessages or ReplayDeadLetters
            or ReceiveDeferred { Deletes: true } or GetMessages { IsAutoAck: true })
        {
            ReplyWhenStored(channel, request, reply);
        }
        else
        {
            channel.Reply(request, reply);
        }

        return true;
    }

    private PeerReply? Query(PeerMessage request, long nowMs) => request switch
    {
        GetMessages get => queries.Get(get, nowMs),
        PeekMessages peek => queries.Peek(peek.MaxCount),
        PurgeQueue => queries.Delete(new(Subqueue.Main, int.MaxValue, long.MaxValue)),
        RetireQueue retire => Retire(retire),
        BrowseEntity browse => queries.Browse(browse),
        ReceiveDeferred deferred => queries.ReceiveDeferred(deferred, nowMs),
        RenewLocks renew => queries.Renew(renew, nowMs),
        DeleteOldMessages delete => queries.Delete(delete),
        ReplayDeadLetters replay => queries.Replay(replay.MaxCount),
        RenewSession renew => new() { LockedUntilMs = core.RenewSession(core.RequireSession(renew.Session, nowMs), nowMs) },
        GetSessionState state => queries.GetState(state.Session, nowMs),
        ListSessions list => queries.ListSessions(list),
        _ => new() { Stats = [Stats] },
    };

    private PeerReply Retire(RetireQueue request)
    {
        var objection = request.IfEmpty && store.Ledger.Count > 0 ? "not empty" : request.IfUnused && core.ConsumerCount > 0
            ? "in use"
            : null;
        IsRetired = objection is null;
        return IsRetired
            ? new() { Count = store.Index.ReadyCount }
            : PeerReply.Failed(QueueError.PreconditionFailed, $"{queue.Name.AsQueue} {objection}");
    }
}
