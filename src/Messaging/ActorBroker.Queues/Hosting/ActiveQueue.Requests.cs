using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

internal sealed partial class ActiveQueue : IActiveQueue
{
    private const int MaxPeekBytes = 8 << 20;

    /// <summary>The requests that need exact counts, each with the end of the log at its arrival.</summary>
    private readonly List<(HostChannel Channel, PeerMessage Request, long End)> waiting = [];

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
            case SubscribeConsumer { Traits.Bus: null } subscribe:
                Subscribe(channel, subscribe);
                break;
            case GrantCredit grant when Owns(channel, grant.Holder):
                core.Grant(grant.Holder, grant.Credit, grant.Bytes);
                break;
            case SettleMessages settle:
                var count = Owns(channel, settle.Holder)
                    ? settle.Offsets.Count(offset => core.Settle(settle.Holder, offset, settle.Settlement))
                    : 0;
                ReplyWhenStored(channel, settle, new() { Count = count });
                if (settle.Grant is { } credit)
                {
                    Handle(channel, credit);
                }

                break;
            case CancelConsumer cancel:
                Cancel(channel, cancel);
                break;
            case BusRequest or SubscribeConsumer { Traits.Bus: not null }:
                channel.Reply(message, PeerReply.Failed(QueueError.NotAllowed, $"{queue.Name.AsQueue} is not a Service Bus entity"));
                break;
            case GetMessages or AwaitMessages or PeekMessages or DescribeQueue or PurgeQueue or RetireQueue or DrainConsumer:
                usedMs = message is GetMessages or DescribeQueue { IsUse: true } ? services.NowMs : usedMs;
                waiting.Add((channel, message, durable?.Log.StableOffset ?? 0));
                break;
        }
    }

    private bool Owns(HostChannel channel, Guid holder) => holders.GetValueOrDefault(holder) == channel;

    private void Subscribe(HostChannel channel, SubscribeConsumer request)
    {
        // A node can restore a consumer before the end of its old channel has arrived.
        core.Release(request.Holder);
        if (!core.TrySubscribe(request.Holder, request.Traits))
        {
            holders.Remove(request.Holder);
            channel.Reply(request, PeerReply.Failed(QueueError.AccessRefused, $"{queue.Name.AsQueue} in exclusive use"));
            return;
        }

        (holders[request.Holder], abandonedMs) = (channel, long.MaxValue);
        core.Grant(request.Holder, request.Credit, request.Bytes);
        if (durable is null || !queue.IsAutoDelete || WasConsumed)
        {
            channel.Reply(request, new());
            return;
        }

        // Without a topic, the change cannot be mistaken for a declaration. If it fails, the next consumer repeats it.
        services.Topology.ChangeAsync(new(queue with { WasConsumed = true, Topic = null }))
            .ContinueWith(_ => mailbox.Post(() => channel.Reply(request, new())), TaskScheduler.Default);
    }

    private void Cancel(HostChannel channel, CancelConsumer request)
    {
        var before = core.ConsumerCount;
        if (Owns(channel, request.Holder))
        {
            core.Cancel(request.Holder);
            if (request.Releases)
            {
                core.Release(request.Holder);
                holders.Remove(request.Holder);
            }
        }

        if (before > 0 && core.ConsumerCount == 0)
        {
            (usedMs, IsRetired) = (services.NowMs, queue.IsAutoDelete && durable?.Log.MayBeReplaced != true);
            abandonedMs = queue.IsAutoDelete ? usedMs : long.MaxValue;
        }

        // A retired queue gets no end of this turn, in which it would send what its last consumer has rejected.
        if (IsRetired && core.DyingCount > 0)
        {
            DeadLetters.Send(services.NowMs, isLast: true);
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
            var (channel, request, end) = waiting[index];
            if (channel.IsEnded || (core.CountedEnd >= end && !core.IsSettling(nowMs) && TryServe(channel, request, nowMs)))
            {
                waiting.RemoveAt(index--);
                Pump(nowMs, ref reads);
            }
        }
    }

    private bool TryServe(HostChannel channel, PeerMessage request, long nowMs)
    {
        switch (request)
        {
            case DescribeQueue or RetireQueue when durable?.Progress.TryConfirm() == false:
            case GetMessages when core.MustWait(nowMs):
            case AwaitMessages when !core.HasMessageToGet:
                return false;
            case GetMessages get:
                channel.Reply(get, Get(channel, get, nowMs));
                break;
            case DrainConsumer drain:
                Drain(channel, drain);
                break;
            case PeekMessages peek:
                channel.Reply(peek, Peek(peek.MaxCount));
                break;
            case PurgeQueue:
                ReplyWhenStored(channel, request, new() { Count = core.Purge() });
                break;
            case RetireQueue retire:
                var objection = retire.IfEmpty && core.ReadyCount > 0 ? "not empty"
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
        if (Owns(channel, request.Holder))
        {
            core.Drain(request.Holder);
            if (outgoing.Remove(request.Holder, out var batch))
            {
                channel.Notify(new DeliverMessages(request.Holder, [.. batch.Notes]) { Messages = batch.Messages });
            }
        }

        channel.Reply(request, new());
    }

    private PeerReply Get(HostChannel channel, GetMessages request, long nowMs)
    {
        if (!Owns(channel, request.Holder))
        {
            core.Release(request.Holder);
            holders[request.Holder] = channel;
        }

        var batch = new DeliveryBatch();
        while (batch.Notes.Count < request.MaxCount && (batch.Notes is not [.., var last]
            || (batch.Bytes < request.MaxBytes && (!request.IsContiguous || core.Head?.Offset == last.Offset + 1))))
        {
            if (!core.TryGet(request.Holder, request.IsAutoAck, nowMs, (_, entry) => batch.Add(Read(entry), entry)))
            {
                break;
            }

            if (core.NeedsMessages)
            {
                durable!.Backlog.Load();
            }
        }

        return batch.ToReply(core.ReadyCount);
    }

    private PeerReply Peek(int maxCount)
    {
        var batch = new DeliveryBatch();
        foreach (var entry in core.Window.Take(maxCount).TakeWhile(_ => batch.Bytes < MaxPeekBytes))
        {
            batch.Add(Read(entry), entry);
        }

        foreach (var (offset, message) in (durable?.Backlog.ReadTail() ?? []).Take(maxCount - batch.Notes.Count)
            .TakeWhile(_ => batch.Bytes < MaxPeekBytes))
        {
            batch.Add(message, offset, 0, isRedelivered: false);
        }

        return batch.ToReply(core.ReadyCount);
    }
}
