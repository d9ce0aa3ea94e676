using System.Buffers;
using ActorBroker.Model;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Tiering.Format;

namespace ActorBroker.Tiering.Reading;

/// <summary>What one request loads: consecutive chunks of a segment, or its manifest.</summary>
/// <param name="Manifest">Null if the manifest itself is to be loaded.</param>
internal sealed record SegmentPart(SegmentKey Key, SegmentManifest? Manifest, int First, int Count)
{
    public const int ManifestIndex = -1;

    public int Size => Manifest is { Chunks: var chunks } ? PositionOf(First + Count - 1) + chunks[First + Count - 1].Size : 0;

    public IEnumerable<(Guid Segment, int Index)> Slots => Enumerable.Range(First, Count).Select(index => (Key.Id, index));

    public static SegmentPart ManifestOf(SegmentKey key) => new(key, null, ManifestIndex, 1);

    /// <summary>Returns where a chunk starts within the part.</summary>
    public int PositionOf(int chunk) => (int)(Manifest!.Chunks[chunk].Position - Manifest.Chunks[First].Position);
}

/// <summary>A part in the <see cref="SegmentCache"/>, whose lock guards the state. A reference prevents its eviction.</summary>
internal sealed class CacheEntry(SegmentPart part, bool isReadAhead) : IReferenceCounted
{
    private byte[]? buffer;
    private int references;

    public SegmentPart Part => part;

    public bool IsReadAhead => isReadAhead;

    public TaskCompletionSource Loaded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public SegmentManifest? Manifest { get; set; }

    public Exception? Failure { get; set; }

    public Memory<byte> Bytes => buffer.AsMemory(0, part.Size);

    /// <summary>Gets or sets the bytes that count towards the cache's size.</summary>
    public long Cost { get; set; }

    public long UsedAt { get; set; }

    /// <summary>Gets or sets the partition of a reader that missed the entry and has not yet returned for it.</summary>
    public Partition? Waiter { get; set; }

    /// <summary>Gets or sets whether a reader has reached the end, which makes the entry a preferred candidate for eviction.</summary>
    public bool IsConsumed { get; set; }

    public bool IsInUse => !Loaded.Task.IsCompleted || Volatile.Read(ref references) > 0;

    public void Retain() => Interlocked.Increment(ref references);

    public void Release() => Interlocked.Decrement(ref references);

    public void Allocate() => buffer = ArrayPool<byte>.Shared.Rent(part.Size);

    public void Free()
    {
        // A failed request may still write to its buffer.
        if (buffer is not null && Failure is null)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        buffer = null;
    }
}
