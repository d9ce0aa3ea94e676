using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.WorkQueues;

internal sealed partial class ActiveQueue : IClaimTarget
{
    /// <summary>How long a purge waits for a Kafka transaction that hides messages.</summary>
    private const int TransactionWaitMs = 5000;

    /// <summary>The requests that need exact counts, each with the end of the log and the time at its arrival.</summary>
    private readonly List<(HostChannel Channel, PeerMessage Request, long End, long AtMs)> waiting = [];

    /// <summary>The messages that waiting requests have already taken.</summary>
    private readonly Dictionary<PeerMessage, DeliveryBatch> partialGets = new(ReferenceEqualityComparer.Instance);

    public void Handle(HostChannel channel, PeerMessage message)
    {
        switch (message)
        {
            case PublishMessages publish
                when DelayLevels.LevelOf(queue) is { } level && DelayDetour.TryStart(services, mailbox, level, channel, publish):
                break;
            case PublishMessages publish:
                intake.Add(channel, publish);
                break;
            default:
                claims.Receive(channel, message);
                break;
        }
    }

    bool IClaimTarget.Prepare(long end)
    {
        core.Window.ClaimedEnd = Math.Min(Math.Max(end, consumers.InheritedEnd), durable?.Log.StableOffset ?? 0);
        if (core.Window.HasLoadedClaims)
        {
            return true;
        }

        mailbox.Post();
        return false;
    }

    void IClaimTarget.Restore(List<ClientClaim> claimed, bool isComplete)
    {
        if (!isComplete)
        {
            core.Reservation!.FlagInherited();
        }

        var before = core.ConsumerCount;
        consumers.Restore(claimed);
        OnConsumersChanged(before);
    }

    void IClaimTarget.Suspend(HostChannel channel) => consumers.HoldersOf(channel).ForEach(core.Drain);

    void IClaimTarget.Release(HostChannel channel)
    {
        var before = core.ConsumerCount;
        consumers.HoldersOf(channel).ForEach(holder => consumers.Release(holder));
        OnConsumersChanged(before);
    }

    void IClaimTarget.Accept(HostChannel channel, PeerMessage message)
    {
        switch (IsRetired ? null : message)
        {
            case SubscribeConsumer { Traits.Bus: null } subscribe:
                Subscribe(channel, subscribe);
                break;
            case GrantCredit grant when consumers.Owns(channel, grant.Holder):
                core.Grant(grant.Holder, grant.Credit, grant.Bytes);
                break;
            case SettleMessages settle:
                Settle(channel, settle);
                break;
            case CancelConsumer cancel:
                Cancel(channel, cancel);
                break;
            case BusRequest or SubscribeConsumer { Traits.Bus: not null }:
                channel.Reply(message, PeerReply.Failed(QueueError.NotAllowed, $"{queue.Name.AsQueue} is not a Service Bus entity"));
                break;
            case GetMessages or AwaitMessages or PeekMessages or DescribeQueue or PurgeQueue or RetireQueue or DrainConsumer:
                lifetime.UsedMs = message is GetMessages or DescribeQueue { IsUse: true } ? services.NowMs : lifetime.UsedMs;
                var end = message is PurgeQueue ? durable?.Log.EndOffset : durable?.Log.StableOffset;
                waiting.Add((channel, message, end ?? 0, services.NowMs));
                break;
        }
    }

    private void Settle(HostChannel channel, SettleMessages request)
    {
        var overflows = core.Annotations.Overflows;
        var count = consumers.Owns(channel, request.Holder)
            ? request.Offsets.Count(offset => core.Settle(request.Holder, offset, request.Settlement, request.Annotations))
            : 0;
        if (core.Annotations.Overflows > overflows && long.IsPow2(core.Annotations.Overflows))
        {
            QueueTrace.AnnotationsOmitted(services.Logger, queue.Name.AsQueue, EntryAnnotations.MaxBytes, core.Annotations.Overflows);
        }

        ReplyWhenStored(channel, request, new() { Count = count });
        if (request.Grant is { } credit)
        {
            Handle(channel, credit);
        }
    }

    private void OnConsumersChanged(int before)
    {
        if (core.ConsumerCount > 0)
        {
            lifetime.Keep();
        }
        else if (before > 0)
        {
            lifetime.Abandon(services.NowMs, hasCancelled: false);
        }
    }

    private void Subscribe(HostChannel channel, SubscribeConsumer request)
    {
        var reply = consumers.Subscribe(channel, request);
        lifetime.Keep();
        if (reply.Error is null && durable is not null && queue.IsAutoDelete && !services.WasConsumed(queue))
        {
            _ = MarkConsumedAsync(() => ReplyWhenStored(channel, request, reply));
        }
        else if (request.Traits.IsExclusive || core.Settings.HasSingleActiveConsumer)
        {
            // The next leader must know that it has to wait for this consumer.
            ReplyWhenStored(channel, request, reply);
        }
        else
        {
            channel.Reply(request, reply);
        }
    }

    /// <summary>Without a topic, the change cannot be mistaken for a declaration. If it fails, the next consumer repeats it.</summary>
    private async Task MarkConsumedAsync(Action reply)
    {
        Task change = services.Topology.ChangeAsync(new(queue with { WasConsumed = true, Topic = null }));
        await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        mailbox.Post(reply);
    }

    private void Cancel(HostChannel channel, CancelConsumer request)
    {
        var before = core.ConsumerCount;
        if (consumers.Owns(channel, request.Holder))
        {
            core.Cancel(request.Holder);
            if (request.Releases)
            {
                consumers.Release(request.Holder);
            }
        }

        if (!consumers.HasHolders(channel) && !waiting.Exists(one => one.Channel == channel && one.Request is GetMessages))
        {
            claims.Dismiss(channel.Client.Id);
        }

        if (before > 0 && core.ConsumerCount == 0)
        {
            IsRetired = queue.IsAutoDelete && durable?.Log.MayBeReplaced != true && !services.IsProtected(queue);
            lifetime.Abandon(services.NowMs, hasCancelled: true);
        }

        // A retired queue gets no end of this turn, in which it would send what its last consumer has rejected.
        if (IsRetired && core.DyingCount > 0)
        {
            DeadLetters.Send(services.NowMs, isLast: true);
            DeadLetters.OnSelfDeleted(isSent: true);
        }

        if (request.Releases && !IsRetired)
        {
            ReplyWhenStored(channel, request, new());
        }
        else
        {
            channel.Reply(request, new() { IsRetired = IsRetired });
        }
    }

    private void ReplyWhenStored(HostChannel channel, PeerMessage request, PeerReply reply)
    {
        if (durable is null || request.Id == 0)
        {
            channel.Reply(request, reply);
        }
        else
        {
            durable.Writer.WhenStored(() => channel.Reply(request, reply));
        }
    }

    private void ServeWaiting(long nowMs, ref int reads)
    {
        for (var index = 0; index < waiting.Count && !IsRetired; index++)
        {
            var (channel, request, end, atMs) = waiting[index];
            if (request is PurgeQueue && end > durable?.Log.StableOffset)
            {
                if (nowMs < atMs + TransactionWaitMs)
                {
                    mailbox.WakeAt(atMs + TransactionWaitMs, nowMs);
                    continue;
                }

                waiting.RemoveAt(index--);
                var reason = $"{queue.Name.AsQueue} cannot be purged while a Kafka transaction or a write to its topic is incomplete";
                channel.Reply(request, PeerReply.Failed(QueueError.PreconditionFailed, reason));
            }
            else if (channel.IsEnded || (core.CountedEnd >= end && !core.IsSettling(nowMs) && TryServe(channel, request, nowMs)))
            {
                waiting.RemoveAt(index--);
                partialGets.Remove(request);
                Pump(nowMs, ref reads);
            }
        }
    }

    private bool TryServe(HostChannel channel, PeerMessage request, long nowMs)
    {
        switch (request)
        {
            case DescribeQueue or RetireQueue when durable?.Progress.TryConfirm() == false:
            case AwaitMessages when !core.HasMessageToGet:
                return false;
            case GetMessages get:
                return TryGet(channel, get, nowMs);
            case DrainConsumer drain:
                Drain(channel, drain);
                break;
            case PeekMessages peek:
                channel.Reply(peek, QueuePeek.Read(core, backlog, Read, peek.MaxCount));
                break;
            case PurgeQueue:
                ReplyWhenStored(channel, request, new() { Count = core.Purge() + (core.DyingCount > 0 ? DeadLetters.Purge() : 0) });
                break;
            case RetireQueue retire:
                var objection = retire.IfEmpty && !IsEmpty ? "not empty"
                    : retire.IfUnused && core.ConsumerCount > 0 ? "in use"
                    : null;
                IsRetired = objection is null;
                channel.Reply(retire, IsRetired
                    ? new() { Count = core.ReadyCount }
                    : PeerReply.Failed(QueueError.PreconditionFailed, $"{queue.Name.AsQueue} {objection}"));
                break;
            default:
                channel.Reply(request, new() { Stats = [Stats] });
                break;
        }

        return true;
    }

    private void Drain(HostChannel channel, DrainConsumer request)
    {
        if (consumers.Owns(channel, request.Holder))
        {
            core.Drain(request.Holder);
            if (outgoing.Remove(request.Holder, out var batch))
            {
                channel.Notify(new DeliverMessages(request.Holder, [.. batch.Notes]) { Messages = batch.Messages });
            }
        }

        channel.Reply(request, new());
    }

    /// <returns>False if the request continues after a write or a load.</returns>
    private bool TryGet(HostChannel channel, GetMessages request, long nowMs)
    {
        consumers.Adopt(channel, request.Holder);
        var batch = partialGets.GetValueOrDefault(request) ?? new();
        while (batch.Notes.Count < request.MaxCount && (batch.Notes is not [.., var last]
            || (batch.Bytes < request.MaxBytes && (!request.IsContiguous || core.Head?.Offset == last.Offset + 1))))
        {
            if (core.MustWait(nowMs, request.MaxCount - batch.Notes.Count))
            {
                partialGets[request] = batch;
                if (core.IsSettling(nowMs))
                {
                    mailbox.Post();
                }

                return false;
            }

            if (batch.Notes is [] && core.Head is { } head
                && !(mailbox.Memory.MayDeliver(0, request.IsAutoAck ? 0 : core.HeldCount) && mailbox.Memory.TryRead(head.Size)))
            {
                return false;
            }

            if (!core.TryGet(request.Holder, request.IsAutoAck, nowMs, (_, entry) => batch.Add(Read(entry), entry)))
            {
                break;
            }

            if (core.NeedsMessages)
            {
                backlog.Load();
            }
        }

        channel.Reply(request, batch.ToReply(core.ReadyCount));
        return true;
    }
}
