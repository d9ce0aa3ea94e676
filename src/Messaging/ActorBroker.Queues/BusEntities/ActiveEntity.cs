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

    /// <summary>The number of entries that an entity loads although the index cannot be written, so that it can be emptied.</summary>
    private const int MinEntries = 10_000;

    private const int IndexRetryMs = 1000;
    private const int TopologyRetryMs = 10;

    private readonly HostServices services;
    private readonly QueueMailbox mailbox;
    private readonly ILeaderLog log;
    private readonly BusStore store;
    private readonly BusCore core;
    private readonly EntityParts parts;
    private readonly EntityChanges changes;
    private readonly EntityQueries queries;
    private readonly EntityConsumers consumers;
    private readonly ExpiryGate expiry;
    private readonly Action wake;
    private readonly ClaimGate claims;
    private readonly List<WaitingRequest> waiting = [];

    /// <summary>The sends and transactions that wait for the ids or for the topic's size. Flow control bounds them.</summary>
    private readonly Queue<WaitingRequest> sends = [];

    private QueueDefinition queue;
    private long usedMs;
    private long turnMs;
    private bool isForgetting;
    private string? indexBlocker;

    public ActiveEntity(HostServices services, QueueMailbox mailbox, QueueDefinition queue, ILeaderLog log, ShareProgressState stored)
    {
        expiry = new(services.Context.Time, mailbox);
        (this.services, this.mailbox, this.queue, this.log, usedMs, wake) =
            (services, mailbox, queue, log, services.NowMs, () => mailbox.Post());
        var progress = ProgressWriter.Resume(services, queue, log, stored);
        store = new(queue.Bus!, new(stored, progress, log.StartOffset, usedMs), services.Pages);
        store.Reservation.ReservesAhead = services.Options.ReserveAhead;
        consumers = new(mailbox.Memory);
        core = new(store, consumers, services.Options.MaxUnacknowledged, Random.Shared) { HasMemory = mailbox.Memory.MayDeliver };
        var reader = new EntityLog(queue, log, store);
        var writer = new EntityWriter(services.Appends, mailbox, log, reader, store);
        var source = new TransferSource(services, mailbox, queue.Id, store, core, reader);
        var fanOut = store.Settings.Kind == BusKind.Topic ? new TopicFanOut(source, writer) : null;
        parts = new(store, core, reader, writer, new(services, mailbox, log, store, progress), new(source), fanOut);
        changes = new(services, mailbox, parts, () => Stats);
        queries = new(mailbox, parts);
        (consumers.Core, consumers.Queries, consumers.Changes) = (core, queries, changes);
        claims = new(services, mailbox, queue.Id, log, progress, new EntityClaims(services, store, consumers, Receive));
    }

    public bool IsRetired { get; private set; }

    public bool IsDeliveryPaused { get => core.IsDeliveryPaused; set => core.IsDeliveryPaused = value; }

    public bool HasRecordsToFree => log.StartOffset < store.StartOffset || store.RetainedOffset < store.Ledger.End;

    public QueueStats Stats
    {
        get
        {
            var (index, totals) = (store.Index, store.Totals);
            var blocker = parts.Writer.Blocker ?? indexBlocker;
            var problem = blocker ?? changes.Problem ?? parts.Forwarder.Problem ?? parts.FanOut?.Problem
                ?? (log.UnsafeSettings is { } found ? $"in its topic {queue.Topic}, {found}" : null);
            return new(
                queue.Id, services.Context.NodeId, store.ReadyCount, index.ReadyBytes + totals.UnreadActiveBytes, index.LockedCount,
                index.MovingCount, core.ConsumerCount, index.FirstIn(BusLanes.Of(Subqueue.Main))?.EnqueuedMs,
                core.Counters with { Published = parts.Writer.Admitted }, problem)
            {
                IsBlocked = blocker is not null,
                LastLoss = parts.FanOut?.LastLoss,
                Bus = new(
                    Narrow(totals.CountOf(BusState.Active)), Narrow(totals.CountOf(BusState.Deferred)),
                    Narrow(totals.CountOf(BusState.Scheduled)), Narrow(totals.CountOf(Subqueue.DeadLetters)),
                    Narrow(totals.CountOf(BusState.Outgoing)), Narrow(totals.CountOf(Subqueue.TransferDeadLetters)),
                    Narrow(store.Sessions.Count), totals.Bytes + (parts.FanOut?.Usage.Bytes ?? 0), usedMs),
            };

            static int Narrow(long count) => int.CreateSaturating(count);
        }
    }

    /// <summary>Gets whether the log is not read, because the index can grow neither in memory nor on disk.</summary>
    private bool IsPaused => indexBlocker is not null
        && store.Ledger.Count >= MinEntries + (store.Ledger.IsLoaded ? 0 : store.Ledger.End - store.Ledger.TailStart);

    private bool MustReadTail => !parts.Writer.IsInFlight && parts.Log.IsBehind
        && (parts.Writer.AwaitsReader || indexBlocker is null || (store.Ledger.IsLoaded ? !IsPaused : !parts.Log.HasTail));

    private bool MustLoad => parts.Log is { HasTail: true, IsLoading: true } && (!IsPaused || claims.IsRecovering);

    public void Handle(HostChannel channel, PeerMessage message) => claims.Receive(channel, message);

    public void Detach(HostChannel channel) => claims.Receive(channel, new ChannelEnded(""));

    public void EndTurn()
    {
        if (log.StartOffset > store.StartOffset)
        {
            throw new IOException($"records were deleted from topic {queue.Topic}");
        }

        if (expiry.Refresh())
        {
            store.Index.IsExpirySuspended = expiry.IsSuspended;
            usedMs = services.NowMs;
        }

        var nowMs = services.NowMs;
        FollowSettings(nowMs);
        parts.Progress.BeginTurn();
        indexBlocker = store.Pages.Cache.FindBlocker();
        store.Messages.IsEnabled = parts.Log.HasTail && (core.ConsumerCount > 0 || store.Forwards);
        ReadLog(nowMs);
        if (isForgetting)
        {
            isForgetting = !store.Forget(services.Context.Time.ExpiryNowMs());
        }

        if (parts.Log.HasTail)
        {
            Serve(nowMs);
        }

        parts.Log.EndTurn();
        if (!parts.Writer.IsInFlight)
        {
            // Kafka's producers append without the entity's knowledge. Its own appends bring their own turns.
            log.Watch(wake);
        }

        if (isForgetting || MustReadTail || MustLoad)
        {
            mailbox.Post();
        }
        else if (indexBlocker is not null)
        {
            mailbox.WakeAt(nowMs + IndexRetryMs, nowMs);
        }
    }

    public void Maintain(bool isIdle)
    {
        isForgetting = !store.Forget(services.Context.Time.ExpiryNowMs());
        if (parts.Log.HasTail)
        {
            store.RefreshCheckpoint();
            parts.Progress.Trim(services.NowMs);
        }

        if (parts.Writer.IsIdle && claims.IsIdle)
        {
            store.Relocate(MinFinishedToRelocate, MaxRelocationsInTurn);
        }

        if (isIdle)
        {
            store.TrimExcess();
        }
    }

    public Task CloseAsync()
    {
        try
        {
            if (IsRetired || claims.IsRecovering || store.Pages.HasFailed)
            {
                return Task.CompletedTask;
            }

            // The last write has its content before the call returns.
            store.Reservation.Close();
            return parts.Progress.CloseAsync();
        }
        finally
        {
            store.Pages.Close();
        }
    }

    private void ReadLog(long nowMs)
    {
        parts.Writer.Collect(nowMs);
        for (var reads = 0; reads < MaxReadsInTurn && MustReadTail; reads++)
        {
            parts.Log.Advance();
            parts.Writer.Collect(nowMs);
        }

        if (MustLoad)
        {
            parts.Log.Load();
        }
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
        turnMs = nowMs;
        claims.Advance(nowMs);
        if (claims.IsRecovering)
        {
            return;
        }

        AdmitSends();
        Advance(nowMs);
        if (waiting.Count > 0)
        {
            waiting.RemoveAll(one => one.Channel.IsEnded || IsRetired
                || ((parts.Log.Position >= one.End || indexBlocker is not null) && Run(one, TryServe)));
            Advance(nowMs);
        }

        Forward(nowMs);
        changes.EndTurn(nowMs);
        parts.Writer.Flush(nowMs);
        var idleMs = FindIdleEnd(nowMs);
        if (idleMs <= nowMs && store.Progress.NeedsConfirmation)
        {
            // The clients may have moved to another leader. Only a successful write proves that they have not.
            (idleMs, store.Progress.IsUrgent) = (long.MaxValue, true);
        }

        IsRetired |= idleMs <= nowMs;
        parts.Progress.EndTurn();
        mailbox.IsBehind = core.IsWaiting || MustReadTail || parts.Writer.IsInFlight;
        mailbox.SetDeadline(Math.Min(idleMs, core.NextDeadlineMs), nowMs);
    }

    private void Receive(HostChannel channel, PeerMessage request) =>
        Run(new(channel, request, log.StableOffset, parts.FanOut?.Usage.NextPoll ?? 0), Accept);

    private void AdmitSends()
    {
        while (sends.TryPeek(out var next) && (next.Channel.IsEnded || changes.CanDecide(next.Request, next.Poll)))
        {
            sends.Dequeue();
            if (!next.Channel.IsEnded && !Run(next, TryServe))
            {
                waiting.Add(next);
            }
        }
    }

    private void Forward(long nowMs)
    {
        if (parts.FanOut is null && !parts.Forwarder.HasWork)
        {
            return;
        }

        if (services.Topology.IsCurrent)
        {
            parts.Forwarder.Advance(services.Topology.State, nowMs);
            parts.FanOut?.Advance(services.Topology.State, nowMs);
        }
        else if (store.Ledger.Count + sends.Count + waiting.Count > 0)
        {
            mailbox.WakeAt(nowMs + TopologyRetryMs, nowMs);
        }

        parts.FanOut?.Usage.EndTurn(nowMs);
    }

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
        var isInUse = core.ConsumerCount + store.Index.LockedCount + store.Index.MovingCount + store.Totals.CountOf(BusState.Scheduled) > 0
            || !parts.Writer.IsIdle || parts.Log.IsLoading || store.Totals.CountOf(BusState.Outgoing) > 0
            || state.SubscriptionsOf(queue.Name).Any() || (settings.ForwardTo is { } target && state.FindEntity(target) is not null);
        usedMs = isInUse ? nowMs : usedMs;
        return services.PostponeIfProtected(queue, usedMs + Math.Min(timeoutMs, long.MaxValue - usedMs), nowMs);
    }

    private bool Run(WaitingRequest call, Func<WaitingRequest, long, bool> serve)
    {
        var (channel, request, _, _) = call;
        try
        {
            return serve(call, turnMs);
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

    private bool Accept(WaitingRequest call, long nowMs)
    {
        var (channel, message, _, _) = call;
        var isUse = message is not (DescribeQueue { IsUse: false } or PeekMessages or ChannelEnded)
            && !(message is SendToEntity && store.Settings.Kind == BusKind.Subscription);
        usedMs = isUse || core.ConsumerCount > 0 ? nowMs : usedMs;
        switch (message)
        {
            case ChannelEnded:
                consumers.Detach(channel);
                break;
            case PublishMessages or SendToEntity or ChangeEntity { Transaction: not null }:
                sends.Enqueue(call);
                AdmitSends();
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
                waiting.Add(call);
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
    private bool TryServe(WaitingRequest call, long nowMs)
    {
        var (channel, request, _, poll) = call;
        switch (request)
        {
            case PublishMessages or SendToEntity:
                changes.Send(channel, request, queue);
                return true;
            case ChangeEntity change:
                return changes.TryChange(channel, change, nowMs);
            case DescribeQueue { MayEstimate: true }:
                break;
            case DescribeQueue or RetireQueue { IfEmpty: true } when !store.KnowsTotals:
            case DescribeQueue when store.Settings.RequiresSession && !store.Ledger.IsLoaded:
            case DescribeQueue when parts.FanOut?.Usage.TryAwait(poll) == false:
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

        if (Query(call, nowMs) is not { } reply)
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

    private PeerReply? Query(WaitingRequest call, long nowMs) => call.Request switch
    {
        GetMessages get => queries.Get(get, nowMs),
        PeekMessages peek => queries.Peek(peek.MaxCount),
        PurgeQueue => queries.Delete(new(Subqueue.Main, int.MaxValue, long.MaxValue), call),
        RetireQueue retire => Retire(retire),
        BrowseEntity browse => queries.Browse(browse),
        ReceiveDeferred deferred => queries.ReceiveDeferred(deferred, nowMs),
        RenewLocks renew => queries.Renew(renew, nowMs),
        DeleteOldMessages delete => queries.Delete(delete, call),
        ReplayDeadLetters replay => queries.Replay(replay.MaxCount),
        RenewSession renew => new() { LockedUntilMs = core.RenewSession(core.RequireSession(renew.Session, nowMs), nowMs) },
        GetSessionState state => queries.GetState(state.Session, nowMs),
        ListSessions list => queries.ListSessions(list),
        _ => new() { Stats = [Stats with { DestinationProblem = services.DestinationProblems.GetValueOrDefault(queue.Id) }] },
    };

    private PeerReply Retire(RetireQueue request)
    {
        var objection = request.IfEmpty && store.Totals.Count > 0 ? "not empty" : request.IfUnused && core.ConsumerCount > 0
            ? "in use"
            : null;
        IsRetired = objection is null;
        return IsRetired
            ? new() { Count = store.ReadyCount }
            : PeerReply.Failed(QueueError.PreconditionFailed, $"{queue.Name.AsQueue} {objection}");
    }
}
