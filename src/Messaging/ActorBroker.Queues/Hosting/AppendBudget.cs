using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Hosting;

/// <summary>Limits the batches that a node's queues have encoded and not yet stored. This class is thread-safe.</summary>
/// <remarks>Each log needs its own copy of a message, so a fan-out to many queues is written a few queues at a time.</remarks>
internal sealed class AppendBudget(TimeProvider time, long maxBytes = AppendBudget.MaxBytes)
{
    /// <summary>Smaller batches are not counted.</summary>
    private const int MinBytes = 16 * 1024;

    public const long MaxBytes = 32 << 20;

    /// <summary>How long a batch is counted, so that queues that cannot commit do not stop the others.</summary>
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(2);

    private readonly Lock gate = new();
    private readonly Queue<Lease> waiting = [];

    /// <summary>Stored batches for the waiting queues. Those of a fan-out have one length, and would pile up as garbage.</summary>
    private readonly Stack<WeakReference<byte[]>> spares = [];
    private long usedBytes;

    /// <summary>Requests memory, which is granted in the order of the requests. The lease must be released.</summary>
    /// <param name="granted">Called if the lease is not granted immediately. It must not block.</param>
    /// <returns>Null if the batch needs no lease.</returns>
    public Lease? Request(long bytes, Action granted)
    {
        if (bytes < MinBytes)
        {
            return null;
        }

        var lease = new Lease(bytes, granted);
        lock (gate)
        {
            if (usedBytes < maxBytes)
            {
                Grant(lease);
            }
            else
            {
                waiting.Enqueue(lease);
            }
        }

        return lease;
    }

    /// <summary>Encodes the batch of a granted lease.</summary>
    public byte[] Encode(Lease? lease, List<QueueMessage> messages, long nowMs)
    {
        var batch = MessageEncoder.ToBatch(messages, nowMs, lease is null ? null : Allocate);
        lease?.Batch = batch;
        return batch;
    }

    /// <summary>Ends a lease or a request. Further calls have no effect.</summary>
    /// <param name="isStored">Whether the batch is committed, so that its memory can be reused.</param>
    public void Release(Lease? lease, bool isStored = false)
    {
        if (lease is null)
        {
            return;
        }

        List<Lease> granted = [];
        lock (gate)
        {
            usedBytes -= lease is { IsGranted: true, IsReleased: false } ? lease.Bytes : 0;
            lease.IsReleased = true;
            if (isStored && waiting.Count > 0 && lease.Batch is { } batch)
            {
                spares.Push(new(batch));
            }

            lease.Batch = null;
            while (usedBytes < maxBytes && waiting.TryDequeue(out var next))
            {
                if (!next.IsReleased)
                {
                    Grant(next);
                    granted.Add(next);
                }
            }
        }

        lease.Expiry?.Dispose();
        granted.ForEach(static next => next.Granted());
    }

    private byte[] Allocate(int length)
    {
        lock (gate)
        {
            while (spares.TryPop(out var spare))
            {
                if (spare.TryGetTarget(out var batch) && batch.Length == length)
                {
                    return batch;
                }
            }
        }

        return GC.AllocateUninitializedArray<byte>(length);
    }

    private void Grant(Lease lease)
    {
        usedBytes += lease.Bytes;
        lease.Expiry = time.CreateTimer(_ => Release(lease), null, LeaseTime, Timeout.InfiniteTimeSpan);
    }

    internal sealed class Lease(long bytes, Action granted)
    {
        public long Bytes => bytes;

        public Action Granted => granted;

        public ITimer? Expiry { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public byte[]? Batch { get; set; }

        public bool IsGranted => Expiry is not null;

        public bool IsReleased { get; set; }
    }
}
