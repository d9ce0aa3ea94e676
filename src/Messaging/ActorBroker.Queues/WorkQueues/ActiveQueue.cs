using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.WorkQueues;

/// <summary>A loaded queue: the shell that connects its core to its log and its channels. It runs in the queue's mailbox.</summary>
internal sealed partial class ActiveQueue : IActiveQueue
{
    /// <summary>The reads of the log in one turn, after which other work on the thread pool may run.</summary>
    private const int MaxReadsInTurn = 16;

    /// <summary>How long an unused queue outlives its deadline while its dead letters are not yet stored.</summary>
    private const int DeadLetterGraceMs = 60_000;

    private readonly HostServices services;
    private readonly QueueMailbox mailbox;
    private readonly QueueDefinition queue;
    private readonly QueueCore core;
    private readonly QueueIntake intake;
    private readonly ExpiryGate expiry;
    private readonly DurableParts? durable;
    private readonly DeliveryHandler deliver;
    private readonly SpillLog? spill;
    private readonly QueueBacklog backlog;
    private readonly QueueConsumers consumers;
    private readonly ClaimGate claims;
    private readonly QueueLifetime lifetime;
    private readonly DelayCensus? census;

    /// <summary>The offset up to which a new leader must count before it knows the message with the highest priority.</summary>
    private readonly long unorderedEnd;
    private readonly Dictionary<Guid, DeliveryBatch> outgoing = [];
    private DeadLetterSender? deadLetters;
    private object? policies;
    private long overdueMs = long.MaxValue;

    /// <param name="log">Null for a transient queue.</param>
    public ActiveQueue(HostServices services, QueueMailbox mailbox, QueueDefinition queue, ILeaderLog? log, ShareProgressState? stored)
    {
        expiry = new(services.Context.Time, mailbox);
        (this.services, this.mailbox, this.queue, deliver) = (services, mailbox, queue, Deliver);
        lifetime = new(queue.IsAutoDelete, services.NowMs);
        var (options, progress) = (services.Options, log is null ? null : ProgressWriter.Resume(services, queue, log, stored!));
        var start = log is null ? 0 : Math.Max(stored!.StartOffset, log.StartOffset);
        core = new(FindSettings(), start, progress, options.MaxUnacknowledged, options.PriorityWindow);
        core.HasMemory = mailbox.Memory.MayDeliver;
        core.Reservation?.ReservesAhead = options.ReserveAhead;
        durable = log is null ? null : new(log, progress!, new(services, mailbox, log, core, progress!));
        spill = log is null ? new(services.Transients, queue.Id, core.Window) : null;
        core.Window.Evicted = log is null ? message => services.Transients.Remove(message, mailbox.Memory.Account) : null;
        backlog = new(queue, log is null ? (from, _, out next) => spill!.Read(from, out next) : log.Read, core);
        consumers = new(queue, core, progress);
        claims = new(services, mailbox, queue.Id, log, progress, this);
        census = DelayLevels.LevelOf(queue) >= DelayCensus.MinLevel ? new(services, mailbox, log!, core) : null;
        unorderedEnd = log is not null && (core.Settings.MaxPriority > 0 || core.Window.Levels.Length > 1) ? log.StableOffset : 0;
        intake = durable is null
            ? new MemoryIntake(services, mailbox, core, OnOverflowed, spill!)
            : new LogIntake(services.Appends, mailbox, core, OnOverflowed, durable.Log, backlog);
    }

    /// <summary>Gets whether the queue must be deleted, and accepts no more requests.</summary>
    public bool IsRetired { get; private set; }

    public bool IsDeliveryPaused { get => core.IsDeliveryPaused; set => core.IsDeliveryPaused = value; }

    public QueueStats Stats => new(
        queue.Id, services.Context.NodeId, core.ReadyCount, core.ReadyBytes, core.HeldCount, core.DyingCount, core.ConsumerCount,
        core.Head?.EnqueuedMs, core.Counters with { },
        intake.Blocker ?? deadLetters?.Problem ?? (durable?.Log.UnsafeSettings is { } why ? $"in its topic {queue.Topic}, {why}" : null))
    {
        IsBlocked = intake.Blocker is not null,
        OldestEnqueuedMs = core.Window.OldestEnqueuedMs,
        LastLoss = deadLetters?.LastLoss,
        DelayedBytes = census?.StoredBytes,
    };

    public long? ReceiptEnd => PublishReceipts.EndOf(durable?.Log, services.Context);

    private bool IsBehind => core.CountedEnd < durable?.Log.StableOffset;

    /// <summary>Gets whether the queue owes no message: none is ready, delivered, dead, uncounted or behind a transaction.</summary>
    private bool IsEmpty => core.ReadyCount + core.HeldCount + core.DyingCount == 0 && !(core.CountedEnd < durable?.Log.EndOffset);

    private DeadLetterSender DeadLetters => deadLetters ??= new(services, mailbox, queue, core, Read);

    /// <summary>Does everything that the requests and events of a turn have made possible.</summary>
    /// <exception cref="IOException">The queue must be loaded again.</exception>
    public void EndTurn()
    {
        if (durable?.Log.StartOffset > core.StartOffset)
        {
            throw new IOException($"records were deleted from topic {queue.Topic}");
        }

        if (expiry.Refresh())
        {
            core.IsExpirySuspended = expiry.IsSuspended;
            lifetime.UsedMs = services.NowMs;
            lifetime.Keep();
        }

        var (nowMs, reads) = (services.NowMs, MaxReadsInTurn);
        if (!ReferenceEquals(policies, services.Topology.State.AllPolicies))
        {
            // A policy counts unused time from its arrival.
            var settings = FindSettings();
            lifetime.UsedMs = settings.ExpiresMs == core.Settings.ExpiresMs ? lifetime.UsedMs : nowMs;
            core.Settings = settings;
        }

        durable?.Writer.BeginTurn();
        claims.Advance(nowMs);
        if (IsRetired)
        {
            return;
        }

        Pump(nowMs, ref reads);
        while (intake.Advance(nowMs))
        {
            Pump(nowMs, ref reads);
        }

        ServeWaiting(nowMs, ref reads);
        foreach (var (holder, batch) in outgoing)
        {
            consumers.ChannelOf(holder).Notify(new DeliverMessages(holder, [.. batch.Notes]) { Messages = batch.Messages });
        }

        outgoing.Clear();
        var unsent = core.DeadLetters.Count;
        var hasFinished = core.DyingCount > 0 && DeadLetters.Send(nowMs, isLast: IsRetired);
        if (hasFinished || core.DeadLetters.Count < unsent || reads <= 0)
        {
            mailbox.Post();
        }

        LimitCaches();
        if (claims.IsRecovering)
        {
            WatchLog();
            return;
        }

        census?.Advance(nowMs);
        var endMs = FindEndMs(nowMs);
        if (!IsRetired && endMs <= nowMs)
        {
            IsRetired = true;
            deadLetters?.OnSelfDeleted(isSent: false);
        }

        core.Reservation?.Review(nowMs);
        mailbox.WakeAt(core.Reservation?.NextChangeMs ?? long.MaxValue, nowMs);
        durable?.Writer.EndTurn();

        // A head that has already expired waits for a write or a load, which brings its own turn.
        mailbox.IsBehind = core.NextExpiryMs <= nowMs;
        mailbox.SetDeadline(Math.Min(endMs, core.NextExpiryMs > nowMs ? core.NextExpiryMs : long.MaxValue), nowMs);
        WatchLog();
    }

    /// <summary>Frees finished records, and the caches of a queue that has been idle.</summary>
    public void Maintain(bool isIdle)
    {
        durable?.Writer.Trim(services.NowMs);
        if (spill is { IsEmpty: false })
        {
            spill.Free();
        }

        if (isIdle)
        {
            core.TrimExcess();
            backlog.TrimExcess();
        }
    }

    /// <summary>Gets whether finished records are still in the log.</summary>
    public bool HasRecordsToFree => durable?.Log.StartOffset < core.StartOffset;

    public void Detach(HostChannel channel) => claims.Receive(channel, new ChannelEnded(""));

    public Task CloseAsync()
    {
        intake.Close();
        if (IsRetired || durable is null || claims.IsRecovering)
        {
            return Task.CompletedTask;
        }

        // The clients of a stopping node have just sent their last settlements.
        claims.Flush();
        durable.Writer.BeginTurn();
        core.Reservation!.Close();
        return durable.Writer.CloseAsync();
    }

    /// <summary>Returns the time at which an unused queue is deleted.</summary>
    private long FindEndMs(long nowMs)
    {
        var endMs = core.ConsumerCount > 0 ? long.MaxValue : services.PostponeIfProtected(
            queue, lifetime.FindEndMs(nowMs, core.Settings.ExpiresMs, services.WasConsumed(queue), IsEmpty), nowMs);
        overdueMs = endMs <= nowMs ? Math.Min(overdueMs, nowMs) : long.MaxValue;
        if (endMs <= nowMs && durable?.Progress is { NeedsConfirmation: true } progress)
        {
            // The consumers may have moved to another leader. Only a successful write proves that they have not.
            progress.IsUrgent = true;
            return long.MaxValue;
        }

        return endMs <= nowMs && HasDeadLetters(nowMs) ? overdueMs + DeadLetterGraceMs : endMs;
    }

    /// <summary>Returns whether dead letters are on their way, or may be after the next load or write.</summary>
    private bool HasDeadLetters(long nowMs) => core.DyingCount > 0
        || (core.Settings.DeadLetterExchange is not null && (core.IsSettling(nowMs) || IsBehind));

    private void Pump(long nowMs, ref int reads)
    {
        while (reads > 0 && durable is not null && backlog.Count(Math.Min(intake.CountLimit, durable.Log.StableOffset)))
        {
            reads -= 4;
        }

        core.IsPaused = claims.IsRecovering || core.CountedEnd < unorderedEnd || services.Context.Stopping.IsCancellationRequested;

        // Counting a long log must not starve the deliveries.
        var loads = MaxReadsInTurn;
        for (core.Advance(nowMs, deliver); core.NeedsMessages && loads > 0; core.Advance(nowMs, deliver))
        {
            backlog.Load();
            loads--;
        }

        reads = core.NeedsMessages ? 0 : reads;
    }

    /// <summary>Kafka's producers append without the queue's knowledge. The queue's own appends bring their own turns.</summary>
    private void WatchLog()
    {
        if (durable is not null && intake.CountLimit == long.MaxValue)
        {
            durable.Log.Watch(durable.Wake ??= () => mailbox.Post());
            if (IsBehind)
            {
                mailbox.Post();
            }
        }
    }

    private int Deliver(MessageHolder holder, QueueEntry entry)
    {
        var bytes = (outgoing.GetValueOrDefault(holder.Id) ?? (outgoing[holder.Id] = new())).Add(Read(entry), entry);
        mailbox.Memory.OnDelivered(consumers.ChannelOf(holder.Id), holder.Id, bytes);
        return bytes;
    }

    private void LimitCaches()
    {
        if (!mailbox.Memory.TryCache(backlog.CachedBytes + (durable is null ? 0 : core.Window.MemoryBytes)))
        {
            backlog.TrimExcess();
            if (durable is not null)
            {
                core.Window.EvictAll();
            }
        }
    }

    private QueueMessage Read(QueueEntry entry) => core.Annotations.Apply(entry.Offset, entry.Message ?? backlog.Read(entry.Offset));

    private void OnOverflowed(QueueMessage message)
    {
        if (core.Settings.Overflow == OverflowMode.RejectAndDeadLetter)
        {
            DeadLetters.SendOverflowed(message, services.NowMs);
        }
    }

    private QueueSettings FindSettings()
    {
        var state = services.Topology.State;
        policies = state.AllPolicies;
        var latest = state.Contains(queue) ? state.Queues[queue.Name] : queue;
        return queue.Kind == QueueKind.Delay ? DelayLevels.Settings
            : queue.Kind == QueueKind.Held ? StoppedRoute.SettingsOf(services.Options)
            : state.SettingsOf(latest);
    }

    private sealed record DurableParts(ILeaderLog Log, QueueProgress Progress, ProgressWriter Writer)
    {
        public Action? Wake { get; set; }
    }
}
