using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Coordinators.Tests;

/// <summary>A partition in memory. Appends complete at once, unless a test holds them.</summary>
internal sealed class MemoryCoordinatorLog : ICoordinatorLog
{
    private readonly Lock gate = new();
    private readonly List<byte[]> batches = [];
    private readonly Queue<Append> held = [];
    private long end;
    private int readCount;
    private int lookCount;

    public bool Hold { get; set; }

    public LeaderEpoch LeaderEpoch { get; set; }

    public bool HasOtherReplicas { get; set; } = true;

    /// <summary>Appends that wait for <see cref="Release"/>.</summary>
    public int HeldCount
    {
        get
        {
            lock (gate)
            {
                return held.Count;
            }
        }
    }

    /// <summary>The epoch that the last append was for.</summary>
    public LeaderEpoch LastEpoch { get; private set; } = LeaderEpoch.Unknown;

    /// <summary>What every append is answered with from now on.</summary>
    public ReplicaError Error { get; set; }

    /// <summary>Appends are refused when they are in the log already.</summary>
    public bool IsRefusingLate { get; set; }

    /// <summary>The next append throws, as code with a mistake in it does.</summary>
    public bool ThrowOnce { get; set; }

    /// <summary>Reads wait until it is set.</summary>
    public ManualResetEventSlim Readable { get; } = new(true);

    /// <summary>Reads that were begun.</summary>
    public int ReadCount => Volatile.Read(ref readCount);

    public Offset LogStartOffset { get; private set; }

    public Offset LogEndOffset
    {
        get
        {
            lock (gate)
            {
                return new(end);
            }
        }
    }

    /// <summary>Whether the high watermark has not reached the last record.</summary>
    public bool IsBehind { get; set; }

    /// <summary>How often somebody wanted to know what is committed.</summary>
    public int LookCount => Volatile.Read(ref lookCount);

    public Offset HighWatermark
    {
        get
        {
            Interlocked.Increment(ref lookCount);
            return IsBehind ? LogEndOffset - 1 : LogEndOffset;
        }
    }

    public void Append(Append request)
    {
        lock (gate)
        {
            LastEpoch = request.ExpectedEpoch;
            if (ThrowOnce)
            {
                ThrowOnce = false;
                throw new InvalidOperationException("as the test wants it");
            }

            if (Hold)
            {
                held.Enqueue(request);
                return;
            }
        }

        Complete(request);
    }

    public void Release()
    {
        Hold = false;
        while (held.TryDequeue(out var request))
        {
            Complete(request);
        }
    }

    public void Add(byte[] batch)
    {
        lock (gate)
        {
            Assert.True(RecordBatchView.TryRead(batch, out var view, out _));
            var next = end + view.LastOffsetDelta + 1;
            System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(batch, end);
            batches.Add(batch);
            end = next;
        }
    }

    public byte[] Read(Offset from, int maxBytes)
    {
        Interlocked.Increment(ref readCount);
        Readable.Wait();
        lock (gate)
        {
            // One batch at a time, so that loads have to go on.
            foreach (var batch in batches)
            {
                Assert.True(RecordBatchView.TryRead(batch, out var view, out _));
                if (view.LastOffset >= from.Value)
                {
                    return [.. batch];
                }
            }

            return [];
        }
    }

    public void DeleteBefore(Offset offset) => LogStartOffset = offset;

    private void Complete(Append request)
    {
        var first = LogEndOffset;
        if (Error == ReplicaError.None || IsRefusingLate)
        {
            Add(request.Batches.ToArray());
        }

        if (Error == ReplicaError.None)
        {
            request.Complete(new AppendOutcome(ReplicaError.None, first, -1, LogStartOffset));
        }
        else
        {
            request.Complete(AppendOutcome.Failed(Error));
        }
    }
}
