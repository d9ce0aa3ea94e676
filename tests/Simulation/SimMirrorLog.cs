using System.Collections.Immutable;
using ActorBroker.Mirroring.Fetching;
using ActorBroker.Records;

namespace Simulation;

/// <summary>An encoded batch of <see cref="MirrorWorld"/>.</summary>
/// <param name="Id">Unique to the append. It is also the value of each record.</param>
internal sealed record SimMirrorBatch(int Id, long First, long Next, byte[] Bytes)
{
    public static SimMirrorBatch Create(int id, long first, int count)
    {
        // The timestamps are equal, so that only the values distinguish two appends at the same offsets.
        using var builder = new RecordBatchBuilder(new BatchProperties { BaseOffset = first });
        for (var i = 0; i < count; i++)
        {
            builder.Append(0, default, BitConverter.GetBytes(id));
        }

        return new(id, first, first + count, builder.BuildArray());
    }

    /// <summary>Returns the batch without some of its records, or null if none remains.</summary>
    public SimMirrorBatch? Compact(Random random)
    {
        RecordBatchView.TryRead(Bytes, out var view, out _);
        using var builder = new RecordBatchBuilder(BatchProperties.Of(view));
        foreach (var record in new RecordEnumerator(view.Payload, view))
        {
            if (random.Next(2) == 0)
            {
                builder.Append(record);
            }
        }

        return builder.Count == 0 ? null : this with { Bytes = builder.BuildArray() };
    }
}

/// <summary>The log of the source or the mirror in <see cref="MirrorWorld"/>.</summary>
internal sealed class SimMirrorLog : IMirrorLog
{
    public ImmutableList<SimMirrorBatch> Batches { get; private set; } = [];

    public long StartOffset { get; private set; }

    public long EndOffset => Batches.IsEmpty ? StartOffset : Batches[^1].Next;

    public ReadOnlyMemory<byte> ReadBatch(long offset) => Batches.Find(batch => batch.Next > offset)?.Bytes;

    public void Append(SimMirrorBatch batch) => Batches = Batches.Add(batch);

    public void StartAt(long offset)
    {
        StartOffset = Math.Max(StartOffset, offset);
        Batches = Batches.RemoveAll(batch => batch.Next <= offset);
    }

    public void TruncateTo(long offset)
    {
        StartOffset = Math.Min(StartOffset, offset);
        Batches = Batches.RemoveAll(batch => batch.Next > offset);
    }

    /// <summary>Compacts all batches but the last, which is in the active segment.</summary>
    public void Compact(Random random) =>
        Batches = [.. Batches.Select(batch => batch.Next == EndOffset ? batch : batch.Compact(random)).OfType<SimMirrorBatch>()];
}
