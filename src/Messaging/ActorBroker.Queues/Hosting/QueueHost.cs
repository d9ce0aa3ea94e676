using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Losses;

namespace ActorBroker.Queues.Hosting;

/// <summary>The actor of a queue on the node that leads it: loading, channels, and the end. This class is thread-safe.</summary>
/// <remarks>A failure stops the host and ends its channels. Their clients then open a new host from what is stored.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The mailbox is disposed when the host stops.")]
internal sealed class QueueHost
{
    /// <summary>An idle queue with records to free asks for a trim in each sweep if that frees space, and otherwise seldom.</summary>
    private const int SweepsToFirstTrim = 5;
    private const int SweepsBetweenTrims = 60;

    private readonly HostServices services;
    private readonly ILeaderLog? log;
    private readonly SerialMailbox actor;
    private readonly QueueMailbox mailbox;
    private readonly SchemaGate schemas;
    private readonly List<HostChannel> channels = [];
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IActiveQueue? active;
    private volatile string? stopReason;
    private volatile bool isRetired;
    private volatile bool needsMaintenance;
    private volatile bool hasRecordsToFree;
    private volatile bool wasPaused;
    private volatile bool hasSpaceToFree;
    private int idleSweeps;
    private bool isReleased;
    private bool hasWorked;
    private bool isMaintenance;

    /// <param name="log">Null for a transient queue.</param>
    public QueueHost(HostServices services, QueueDefinition queue, ILeaderLog? log, QueueLoader load)
    {
        Rates = new(services.Context.Time.NowMs());
        (this.services, Queue, this.log) = (services, queue, log);
        actor = services.Context.Actors.Spawn(queue.Name.AsQueue, EndTurn, Fail);
        mailbox = new(actor, services.Context.Time, services.Context.Memory.AccountOf(queue.Creator));
        schemas = new(services, mailbox, queue, Receive);
        mailbox.Post(() => _ = LoadAsync(load));
    }

    public QueueDefinition Queue { get; }

    /// <summary>Gets the statistics after the last turn; null until the queue is loaded.</summary>
    public QueueStats? Stats { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public QueueRateMeter Rates { get; }

    /// <inheritdoc cref="QueueMailbox.DeadlineMs"/>
    public long DeadlineMs => IsStopped ? long.MaxValue : mailbox.DeadlineMs;

    /// <inheritdoc cref="QueueMailbox.IsBehind"/>
    public bool IsBehind => mailbox.IsBehind;

    public bool IsStopped => stopReason is not null;

    /// <summary>Gets whether the queue has stopped permanently, and waits for its deletion.</summary>
    public bool IsRetired => isRetired;

    /// <summary>Gets whether another host may start. The next leader's read fences the last write of an earlier one.</summary>
    public bool IsReplaceable => !isRetired && (closed.Task.IsCompleted || (IsStopped && log?.IsServing == false));

    /// <summary>Gets a task that completes when the host has stopped, and has made its last write.</summary>
    public Task Closed => closed.Task;

    /// <summary>Opens a channel, which gets <see cref="QueueOpened"/> once the queue is loaded.</summary>
    public IPeerPort Attach(IPeerPort client)
    {
        var channel = new HostChannel(client, (from, message) => mailbox.Post(() => schemas.Receive(from, message)));
        mailbox.Post(() =>
        {
            if (stopReason is { } reason)
            {
                channel.Notify(new ChannelEnded(reason));
                return;
            }

            channels.Add(channel);
            if (active is not null)
            {
                channel.Notify(new QueueOpened(AcceptsClaims: true, active.ReceiptEnd));
            }
        });
        return channel;
    }

    /// <summary>Does the periodic work. An idle queue gets a turn only if its policies, its pause or its role have changed.</summary>
    public void Maintain(bool havePoliciesChanged)
    {
        idleSweeps = needsMaintenance ? 0 : idleSweeps + 1;
        var isTrimDue = hasSpaceToFree || (hasRecordsToFree && idleSweeps % SweepsBetweenTrims == SweepsToFirstTrim);
        if (needsMaintenance || isTrimDue || havePoliciesChanged || log?.IsServing == false || (wasPaused && !services.IsPaused(Queue)))
        {
            mailbox.Post(() =>
            {
                active?.Maintain(isIdle: !hasWorked);
                hasRecordsToFree = active?.HasRecordsToFree == true;
                hasSpaceToFree = hasRecordsToFree && log?.SizeBytes >= TrimBudget.MinFreedBytes;
                needsMaintenance = hasWorked;
                hasWorked = false;
                isMaintenance = true;
            });
        }
    }

    /// <summary>Stops the queue, and after its last write the actor. No channel may be attached afterwards.</summary>
    public void Stop(string reason) => mailbox.Post(() =>
    {
        isReleased = true;
        StopNow(reason);
    });

    private async Task LoadAsync(QueueLoader load)
    {
        var loading = load(services, mailbox, Queue, log);
        await ((Task)loading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        mailbox.Post(() =>
        {
            if (stopReason is null && log?.IsServing != false)
            {
                active = loading.GetAwaiter().GetResult()();
                active.IsDeliveryPaused = services.IsPaused(Queue);
                channels.ForEach(channel => channel.Notify(new QueueOpened(AcceptsClaims: true, active.ReceiptEnd)));
            }
        });
    }

    private void Receive(HostChannel channel, PeerMessage message)
    {
        mailbox.Memory.Receive(channel, message);
        if (message is ChannelEnded)
        {
            channel.IsEnded = true;
            channels.Remove(channel);
            active?.Detach(channel);
        }
        else if (!channel.IsEnded && active is { IsRetired: false })
        {
            active.Handle(channel, message);
        }
    }

    private void EndTurn()
    {
        if (isReleased && closed.Task.IsCompleted)
        {
            actor.Stop();
        }

        if (log?.IsServing == false)
        {
            StopNow("its leader has changed");
        }

        if (active is { IsRetired: false })
        {
            wasPaused = services.IsPaused(Queue);
            active.IsDeliveryPaused = wasPaused;
            active.EndTurn();
            Report(active.Stats);
            if (mailbox.Memory.EndTurn(Stats!.Unacknowledged))
            {
                mailbox.WakeAt(services.NowMs + QueueMemory.RetryMs, services.NowMs);
            }

            hasWorked |= !isMaintenance;
            (needsMaintenance, isMaintenance) = (needsMaintenance || hasWorked, false);
        }

        if (active is { IsRetired: true })
        {
            Report(active.Stats);
            Retire();
        }
    }

    private void Report(QueueStats latest)
    {
        if (!Queue.Kind.IsInternal)
        {
            services.Totals.Add(Stats?.Counters ?? new(), latest.Counters);
        }

        latest.Activity = QueueActivity.After(Stats, latest, services.NowMs);
        Stats = latest;
    }

    private void Fail(Exception error)
    {
        if (stopReason is not null)
        {
            return;
        }

        if (error is IOException or OperationCanceledException)
        {
            QueueTrace.QueueStopped(services.Logger, Queue.Name.AsQueue, error.Message);
        }
        else
        {
            QueueTrace.QueueFailed(services.Logger, Queue.Name.AsQueue, error);
        }

        // A transient queue must not continue without its messages.
        isRetired = log is null;
        if (isRetired && error is not OperationCanceledException
            && Stats?.Ready + Stats?.Unacknowledged + Stats?.PendingDeadLetters is > 0 and var owed)
        {
            var reason = $"the transient queue failed: {error.Message}";
            _ = services.Context.RecordAsync(new(LossKind.Damaged, Queue.Name.AsQueue, owed, reason));
        }

        StopNow(error.Message);
    }

    private void Retire()
    {
        isRetired = true;
        services.ExclusiveQueues.TryRemove(Queue.Id, out _);
        StopNow("it is being deleted");
        _ = services.Outlets.Queues.ForgetAsync(Queue, StoreExit.Retired);
    }

    private void StopNow(string reason)
    {
        if (stopReason is not null)
        {
            return;
        }

        stopReason = reason;
        foreach (var channel in channels)
        {
            channel.Notify(new ChannelEnded(reason));
            channel.IsEnded = true;
        }

        channels.Clear();
        _ = CloseAsync(active);
        active = null;
        log?.Dispose();
        mailbox.Dispose();
    }

    private async Task CloseAsync(IActiveQueue? last)
    {
        try
        {
            await (last?.CloseAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            QueueTrace.QueueStopped(services.Logger, Queue.Name.AsQueue, error.Message);
        }

        closed.SetResult();
        mailbox.Post();
    }
}
