using ActorBroker.Model.Services;
using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Hosting;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Records that are stored all or not at all.</summary>
/// <param name="Bytes">An estimate of their size.</param>
/// <param name="Plan">Adds the records to a batch, when all earlier batches have been applied.</param>
/// <param name="Complete">Gets the batch's first offset once it has been applied, or the reason why it cannot be stored.</param>
internal sealed record EntityWrite(long Bytes, Action<BusAdmission> Plan, Action<long, string?> Complete);

/// <summary>Appends to a Service Bus entity's log, one batch at a time. The writes that wait meanwhile share the next batch.</summary>
internal sealed class EntityWriter(AppendBudget budget, QueueMailbox mailbox, ILeaderLog log, EntityLog reader, BusStore store)
    : ILogAppendObserver
{
    private const int MaxBatchBytes = 1 << 20;
    private const int RetryMs = 100;

    private readonly Queue<EntityWrite> pending = [];
    private readonly List<EntityWrite> writing = [];
    private BusAdmission? admission;
    private AppendBudget.Lease? lease;
    private (ConditionalAppendStatus Status, long BaseOffset, string? Reason)? result;
    private long retryMs;
    private bool isUnsent;

    /// <summary>Gets why the log accepts no records at the moment; null if it does.</summary>
    public string? Blocker { get; private set; }

    /// <summary>Gets the size of the writes that have not completed.</summary>
    public long PendingBytes { get; private set; }

    public long Admitted { get; private set; }

    public bool IsIdle => pending.Count + writing.Count == 0;

    /// <summary>Gets whether the log must not be read, because a batch in flight can be applied without that.</summary>
    public bool IsInFlight => writing.Count > 0 && result is null;

    /// <summary>Gets whether a committed batch waits for the log to be read.</summary>
    public bool AwaitsReader => result?.Status == ConditionalAppendStatus.Committed;

    public void Add(EntityWrite write)
    {
        pending.Enqueue(write);
        PendingBytes += write.Bytes;
    }

    /// <summary>Completes the writes of a batch that has been stored and applied.</summary>
    /// <exception cref="IOException">The outcome of a write is unknown.</exception>
    public void Collect(long nowMs)
    {
        TrySend();
        switch (result)
        {
            case (ConditionalAppendStatus.Unknown, _, var reason):
                throw new IOException(reason);
            case (ConditionalAppendStatus.Rejected, _, var reason):
                (Blocker, retryMs) = ($"its topic rejects writes: {reason}", retryMs == 0 ? nowMs + RetryMs : retryMs);
                if (nowMs >= retryMs)
                {
                    (result, retryMs) = (null, 0);
                    Append();
                }
                else
                {
                    mailbox.WakeAt(retryMs, nowMs);
                }

                break;
            case (ConditionalAppendStatus.Committed, var baseOffset, _):
                reader.Add(admission!.Records, baseOffset, admission.NowMs);
                if (reader.Position >= baseOffset + admission.Records.Count)
                {
                    Admitted += admission.Admitted;
                    Complete(baseOffset, null);
                }

                break;
            case var (_, _, reason):
                Complete(-1, reason);
                break;
        }
    }

    /// <summary>Starts the next batch.</summary>
    public void Flush(long nowMs)
    {
        while (writing.Count == 0 && pending.Count > 0)
        {
            admission = new(store, nowMs);
            for (var bytes = 0L; pending.TryPeek(out var next) && (writing.Count == 0 || bytes + next.Bytes <= MaxBatchBytes);
                bytes += next.Bytes)
            {
                writing.Add(pending.Dequeue());
                next.Plan(admission);
            }

            var records = admission.Records;
            if (records.Count == 0)
            {
                Complete(-1, null);
                mailbox.Post();
                continue;
            }

            for (var index = 0; index < records.Count; index++)
            {
                records[index] = BusRecords.Sign(records[index], store.Settings.Secret);
            }

            Append();
        }
    }

    void ILogAppendObserver.OnWritten()
    {
        // The next batch depends on this one's result.
    }

    void ILogAppendObserver.OnCompleted(ConditionalAppendStatus status, long baseOffset, string? reason)
    {
        budget.Release(lease, isStored: status == ConditionalAppendStatus.Committed);
        mailbox.Post(() => result = (status, baseOffset, reason));
    }

    private void Append()
    {
        isUnsent = true;
        lease = budget.Request(writing.Sum(static write => write.Bytes), () => mailbox.Post());
        TrySend();
    }

    private void TrySend()
    {
        if (isUnsent && lease?.IsGranted != false)
        {
            isUnsent = false;
            log.Append(budget.Encode(lease, admission!.Records, admission.NowMs), this);
        }
    }

    private void Complete(long baseOffset, string? failure)
    {
        EntityWrite[] done = [.. writing];
        writing.Clear();
        (admission, result, Blocker) = (null, null, null);
        foreach (var write in done)
        {
            PendingBytes -= write.Bytes;
            write.Complete(baseOffset, failure);
        }
    }
}
