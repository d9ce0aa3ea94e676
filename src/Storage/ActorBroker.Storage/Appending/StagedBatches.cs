using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Appending;

/// <summary>Batches that are accepted and wait for the one write of the call. Reused, and empty between calls.</summary>
internal sealed class StagedBatches(DirectoryState state, LogSegments segments, LogBounds offsets, ProducerState producers)
{
    private readonly List<BatchHeader> batches = [];
    private readonly List<ReadOnlyMemory<byte>> pieces = [];
    private bool haveProducers;

    /// <summary>Bytes that wait.</summary>
    public int Size { get; private set; }

    /// <summary>The offset that the next batch gets.</summary>
    public Offset EndOffset => batches.Count == 0 ? offsets.End : batches[^1].NextOffset;

    /// <summary>Adds a batch, whose offset is final. The producers know it from now on.</summary>
    /// <param name="batch">Its bytes, which are written with <see cref="AddPiece"/>.</param>
    public void Add(ReadOnlySpan<byte> batch, in BatchHeader header)
    {
        if (header.HasProducerId)
        {
            haveProducers = true;
            producers.Apply(batch, header);
        }

        batches.Add(header);
    }

    /// <summary>Adds the bytes of the batches that were added last.</summary>
    public void AddPiece(ReadOnlyMemory<byte> bytes)
    {
        pieces.Add(bytes);
        Size += bytes.Length;
    }

    /// <summary>Writes what waits into the active segment.</summary>
    public void Write(LogConfig config, long nowMs)
    {
        if (pieces.Count == 0)
        {
            return;
        }

        segments.Append(pieces, batches, config.IndexIntervalBytes, nowMs);
        Clear();
    }

    /// <summary>Takes back what waits after an error of a write. A full disk is survived; anything else takes the directory offline.</summary>
    public AppendStatus TakeBack(IOException error)
    {
        var rebuild = haveProducers;
        Clear();
        if (error is not DiskFullException)
        {
            state.MarkOffline(error);
            return AppendStatus.StorageError;
        }
        try
        {
            // Part of the write may have reached the file; and the producers may know batches that are not there.
            var active = segments.Active;
            active.Log.SetLength(active.Size);
            if (rebuild)
            {
                active.Aborted.TruncateTo(offsets.End);
                producers.Reload();
            }
            return AppendStatus.DiskFull;
        }
        catch (IOException e)
        {
            state.MarkOffline(e);
            return AppendStatus.StorageError;
        }
    }

    private void Clear()
    {
        batches.Clear();
        pieces.Clear();
        Size = 0;
        haveProducers = false;
    }
}
