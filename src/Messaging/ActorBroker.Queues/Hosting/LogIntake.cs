using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Appends messages to the queue's topic. Publishes that arrive while a batch is being written share the next one.</summary>
internal sealed class LogIntake(
    AppendBudget budget, QueueMailbox mailbox, QueueCore core, Action<QueueMessage> overflowed, ILeaderLog log, QueueBacklog backlog)
    : QueueIntake(mailbox.Memory, core, overflowed)
{
    private const int MaxBatchBytes = 512 * 1024;

    /// <summary>The appends in flight. Only the last can be unwritten, so that a rejected one is not overtaken.</summary>
    private readonly Queue<LogWrite> writes = [];
    private LogWrite? last;
    private PublishReceipts? receipts;
    private long committedEnd = log.EndOffset;
    private long unseenCount;
    private long unseenBytes;
    private long retryMs;

    public override long CountLimit => writes.Count > 0 ? committedEnd : long.MaxValue;

    public override bool Advance(long nowMs)
    {
        if (Collect(nowMs))
        {
            return true;
        }

        if (last is { Status: ConditionalAppendStatus.Rejected } rejected)
        {
            (Blocker, retryMs) = ($"its topic rejects writes: {rejected.Reason}", retryMs == 0 ? nowMs + RetryMs : retryMs);
            if (nowMs >= retryMs)
            {
                (rejected.Status, retryMs) = (null, 0);
                rejected.RequestMemory();
            }
            else
            {
                mailbox.WakeAt(retryMs, nowMs);
            }
        }

        last?.TryAppend(log, nowMs);
        while (PeekPublish() is not null && last?.MayBeFollowed() != false && Gather(nowMs) is { } write)
        {
            writes.Enqueue(last = write);
            WriteCount++;
            if (write.Messages is [])
            {
                write.OnCompleted(ConditionalAppendStatus.Committed, -1, null);
            }
            else
            {
                write.RequestMemory();
                write.TryAppend(log, nowMs);
            }
        }

        receipts = writes.Count == 0 && PeekPublish() is null ? null : receipts;
        return false;
    }

    public override void Close() => last?.ReleaseMemory();

    private static QueueMessage WithoutReceipt(QueueMessage one) => one.Receipt is null ? one : one with { Receipt = null };

    private bool Collect(long nowMs)
    {
        var hasCommitted = false;
        while (writes.TryPeek(out var write) && write.Status is { } status and not ConditionalAppendStatus.Rejected)
        {
            if (status == ConditionalAppendStatus.Unknown)
            {
                throw new IOException(write.Reason);
            }

            last = writes.Dequeue() == last ? null : last;
            (unseenCount, unseenBytes, Blocker) = (unseenCount - write.Messages.Count, unseenBytes - write.BodyBytes, null);
            if (status == ConditionalAppendStatus.Failed)
            {
                write.Publishes.ForEach(publish => publish.Failure = write.Reason);
            }
            else if (write.Messages.Count > 0)
            {
                if (write.BaseOffset + write.Messages.Count <= log.StableOffset)
                {
                    backlog.Add(write.Messages.ConvertAll(WithoutReceipt), write.BaseOffset, nowMs);
                }

                Core.Counters.Published += write.Messages.Count;
                (committedEnd, hasCommitted) = (write.BaseOffset + write.Messages.Count, true);
            }

            write.Publishes.Take(write.Completes).ToList().ForEach(publish => publish.Reply(log.StableOffset));
        }

        return hasCommitted;
    }

    private LogWrite? Gather(long nowMs)
    {
        // A limit can be applied only to an exact count.
        if (Core.Settings.Overflow != OverflowMode.DropHead && Core.CountedEnd < Math.Min(committedEnd, log.StableOffset))
        {
            return null;
        }

        var write = new LogWrite(budget, mailbox);
        for (var bytes = 0; PeekUnstored() is { } publish;)
        {
            var message = publish.Next;
            var isFull = IsFullFor(message, unseenCount, unseenBytes);
            if ((isFull && ((unseenCount > 0 && Core.ConsumerCount > 0) || Core.IsSettling(nowMs)))
                || (write.Messages.Count > 0 && (bytes += message.Footprint) > MaxBatchBytes))
            {
                break; // Consumers may take the messages in flight, or the batch is full.
            }

            if (write.Publishes is not [.., var current] || current != publish)
            {
                write.Publishes.Add(publish);
            }

            if (isFull)
            {
                RejectNext(publish);
            }
            else
            {
                write.Add(publish);
                (publish.Index, write.BodyBytes) = (publish.Index + 1, write.BodyBytes + message.Body.Length);
                (unseenCount, unseenBytes) = (unseenCount + 1, unseenBytes + message.Body.Length);
            }

            write.Completes += publish.IsConsumed ? 1 : 0;
        }

        write.AddReceipt();
        return write.Publishes is [] ? null : write;
    }

    /// <summary>Returns the next publish, without what its earlier attempts have stored; null while those may be in flight.</summary>
    private PendingPublish? PeekUnstored()
    {
        while (PeekPublish() is { Request.Since: not null } repeated)
        {
            if (WriteCount - writes.Count < repeated.EarlierWrites)
            {
                return null;
            }

            var (stored, isCertain) = (receipts ??= new(log)).Find(repeated.Request, committedEnd);
            repeated.Resume(stored, isCertain);
            if (repeated.IsConsumed)
            {
                repeated.Reply(log.StableOffset);
            }
        }

        return PeekPublish();
    }

    private sealed class LogWrite(AppendBudget budget, QueueMailbox mailbox) : ILogAppendObserver
    {
        private volatile bool isWritten;
        private volatile bool isAwaited;
        private AppendBudget.Lease? lease;
        private bool isUnsent;
        private PendingPublish? current;

        public List<QueueMessage> Messages { get; } = [];

        public List<PendingPublish> Publishes { get; } = [];

        /// <summary>Gets or sets how many of the publishes end in this batch.</summary>
        public int Completes { get; set; }

        public long BodyBytes { get; set; }

        public ConditionalAppendStatus? Status { get; set; }

        public long BaseOffset { get; private set; }

        public string? Reason { get; private set; }

        public void Add(PendingPublish publish)
        {
            if (publish != current)
            {
                AddReceipt();
                current = publish;
            }

            Messages.Add(publish.Next);
        }

        /// <summary>Marks the last message with the progress of its request.</summary>
        public void AddReceipt()
        {
            if (current is { Request.Tag: not null })
            {
                var stored = current.Overflowed is null ? current.Index : 0;
                Messages[^1] = Messages[^1] with { Receipt = PublishReceipts.Format(current.Request, stored) };
            }
        }

        public void RequestMemory()
        {
            isUnsent = true;
            var bytes = BodyBytes + ((long)Messages.Count * Messages[0].Properties.Footprint);
            lease = budget.Request(bytes, () => mailbox.Post());
        }

        /// <summary>Encodes and appends the batch if its memory has been granted.</summary>
        public void TryAppend(ILeaderLog log, long nowMs)
        {
            if (isUnsent && lease?.IsGranted != false)
            {
                isUnsent = false;
                log.Append(budget.Encode(lease, Messages, nowMs), this);
            }
        }

        public void ReleaseMemory() => budget.Release(lease);

        /// <summary>Returns whether the next batch may follow. If not, the queue gets a turn when it may.</summary>
        public bool MayBeFollowed()
        {
            isAwaited = true;
            Interlocked.MemoryBarrier();
            return isWritten || Status is not (null or ConditionalAppendStatus.Rejected);
        }

        public void OnWritten()
        {
            isWritten = true;
            Interlocked.MemoryBarrier();
            if (isAwaited)
            {
                mailbox.Post();
            }
        }

        public void OnCompleted(ConditionalAppendStatus status, long baseOffset, string? reason)
        {
            budget.Release(lease, isStored: status == ConditionalAppendStatus.Committed);
            mailbox.Post(() => (Status, BaseOffset, Reason) = (status, baseOffset, reason));
        }
    }
}
