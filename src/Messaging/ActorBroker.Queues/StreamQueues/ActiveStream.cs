using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.StreamQueues;

/// <summary>A loaded stream. Each consumer reads the whole log from its own position, so no progress is stored.</summary>
internal sealed class ActiveStream : IActiveQueue
{
    private const int MaxPeekBytes = 8 << 20;

    private readonly HostServices services;
    private readonly QueueMailbox mailbox;
    private readonly QueueDefinition stream;
    private readonly ILeaderLog log;
    private readonly QueueCounters counters;
    private readonly LogIntake intake;
    private readonly StreamRetention retention;
    private readonly Action wake;
    private readonly Dictionary<Guid, StreamCursor> cursors = [];

    public ActiveStream(HostServices services, QueueMailbox mailbox, QueueDefinition stream, ILeaderLog log)
    {
        (this.services, this.mailbox, this.stream, this.log, wake) = (services, mailbox, stream, log, () => mailbox.Post());

        // The intake needs only the counters and the absent limits of a core. No append reaches this one's start.
        var core = new QueueCore(new(), long.MaxValue, null, 0, 0);
        (counters, retention) = (core.Counters, new(services, mailbox, stream));
        intake = new(services.Appends, mailbox, core, static _ => { }, log, new(stream, log.Read, core));
    }

    public bool IsRetired { get; private set; }

    public bool IsDeliveryPaused { get; set; }

    public bool HasRecordsToFree => false;

    public QueueStats Stats => new(
        stream.Id, services.Context.NodeId, Length, 0, cursors.Values.Sum(static cursor => cursor.Unacknowledged), 0, Consumers.Count(),
        null, counters with { }, intake.Blocker ?? retention.Problem)
    {
        IsBlocked = intake.Blocker is not null,
    };

    public long? ReceiptEnd => PublishReceipts.EndOf(log, services.Context);

    private long Length => Math.Max(0, log.StableOffset - log.StartOffset);

    private IEnumerable<StreamCursor> Consumers => cursors.Values.Where(static cursor => cursor.IsSubscribed);

    public void Handle(HostChannel channel, PeerMessage message)
    {
        if (message is PublishMessages publish)
        {
            intake.Add(channel, publish);
            return;
        }

        if (message is DrainConsumer drain && Find(channel, drain.Holder) is { } draining)
        {
            draining.Drain = drain;
            return;
        }

        channel.Reply(message, message switch
        {
            SubscribeConsumer subscribe => Subscribe(channel, subscribe),
            GrantCredit grant => Settle(channel, grant.Holder, 0, grant),
            SettleMessages settle => Settle(channel, settle.Holder, settle.Offsets.Length, settle.Grant),
            CancelConsumer cancel => Cancel(channel, cancel),
            DescribeQueue => new() { Stats = [Stats] },
            PeekMessages peek => Peek(channel, peek.MaxCount),
            RetireQueue { IfEmpty: true } when log.MayBeReplaced =>
                PeerReply.Failed(QueueError.Unavailable, $"{stream.Name.AsQueue} is unavailable: its leader may have been replaced"),
            RetireQueue retire => Retire(retire),
            _ => PeerReply.Failed(
                QueueError.NotImplemented,
                $"{(message is PurgeQueue ? "queue.purge" : "basic.get")} not supported by stream queues {stream.Name.AsQueue}"),
        });
    }

    public void Detach(HostChannel channel)
    {
        foreach (var (holder, _) in cursors.Where(one => one.Value.Channel == channel).ToList())
        {
            cursors.Remove(holder);
        }
    }

    public void EndTurn()
    {
        var nowMs = services.NowMs;
        retention.Update(nowMs);
        for (var hasMore = true; hasMore;)
        {
            hasMore = intake.Advance(nowMs);
        }

        var held = Stats.Unacknowledged;
        var mayDeliver = !IsDeliveryPaused;
        foreach (var (holder, cursor) in cursors)
        {
            mayDeliver = mayDeliver && (!cursor.CanDeliver || mailbox.Memory.MayDeliver(cursor.ChunkSize, held));
            if (mayDeliver && cursor.CanDeliver && cursor.Take() is { Notes.Count: > 0 } batch)
            {
                mailbox.Memory.OnDelivered(cursor.Channel, holder, (int)batch.Bytes);
                counters.Delivered += batch.Notes.Count;
                var next = log.PositionAt(cursor.Position);
                cursor.Channel.Notify(new DeliverMessages(holder, [.. batch.Notes]) { Messages = batch.Messages, Next = next });
            }

            cursor.FinishDrain();
        }

        Maintain(isIdle: !mailbox.Memory.TryCache(cursors.Values.Sum(static cursor => cursor.CachedBytes)));
        log.Watch(wake);
        if (mayDeliver && cursors.Values.Any(static cursor => cursor.CanDeliver))
        {
            mailbox.Post();
        }
    }

    public void Maintain(bool isIdle)
    {
        foreach (var cursor in cursors.Values.Where(_ => isIdle))
        {
            cursor.TrimExcess();
        }
    }

    public Task CloseAsync()
    {
        intake.Close();
        return Task.CompletedTask;
    }

    private StreamCursor? Find(HostChannel channel, Guid holder) =>
        cursors.GetValueOrDefault(holder) is { } cursor && cursor.Channel == channel ? cursor : null;

    /// <summary>The reply's count is the consumer's first offset, from which its node can restore it.</summary>
    private PeerReply Subscribe(HostChannel channel, SubscribeConsumer request)
    {
        cursors.Remove(request.Holder);
        if (Consumers.Any(other => other.IsExclusive || request.Traits.IsExclusive))
        {
            return PeerReply.Failed(QueueError.AccessRefused, $"{stream.Name.AsQueue} in exclusive use");
        }

        var cursor = cursors[request.Holder] = new(log, stream.Name.Name, channel, request) { OnSkipped = ReportMove };
        if (request.Traits.Start?.Resumes is { } resumed && resumed.Offset != cursor.Position)
        {
            ReportMove(resumed.Offset, cursor.Position);
        }

        return new() { Count = cursor.Position, Next = log.PositionAt(cursor.Position) };
    }

    private void ReportMove(long from, long to) =>
        QueueTrace.ReaderMoved(services.Logger, $"consumer of {stream.Name.AsQueue}", LogBreak.Between(new(stream.Topic!, 0), from, to));

    /// <summary>No kind of settlement changes a stream.</summary>
    private PeerReply Settle(HostChannel channel, Guid holder, int count, GrantCredit? grant)
    {
        if (Find(channel, holder) is not { } cursor)
        {
            return new();
        }

        cursor.Unacknowledged -= count;
        counters.Acknowledged += count;
        if (grant is not null)
        {
            cursor.Grant(grant);
        }

        return new() { Count = count };
    }

    private PeerReply Cancel(HostChannel channel, CancelConsumer request)
    {
        if (Find(channel, request.Holder) is { } cursor)
        {
            cursor.IsSubscribed = false;
            _ = request.Releases && cursors.Remove(request.Holder);
        }

        return new();
    }

    private PeerReply Peek(HostChannel channel, int maxCount)
    {
        var cursor = new StreamCursor(log, stream.Name.Name, channel, new(default, new() { Start = new(0) }, maxCount, MaxPeekBytes));
        var (messages, notes) = (new List<QueueMessage>(), new List<DeliveryNote>());
        while (cursor.CanDeliver)
        {
            var batch = cursor.Take();
            messages.AddRange(batch.Messages);
            notes.AddRange(batch.Notes);
        }

        return new() { Messages = messages, Notes = [.. notes], Count = Length };
    }

    private PeerReply Retire(RetireQueue request)
    {
        var objection = request.IfEmpty && Length > 0 ? "not empty" : request.IfUnused && Consumers.Any() ? "in use" : null;
        IsRetired = objection is null;
        return IsRetired ? new() { Count = Length } : PeerReply.Failed(QueueError.PreconditionFailed, $"{stream.Name.AsQueue} {objection}");
    }
}
