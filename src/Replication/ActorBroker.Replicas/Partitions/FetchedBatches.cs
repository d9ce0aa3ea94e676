using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Reading;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Whole batches in a segment file or in the cache of remote reads, readable until <see cref="Release"/>. The default value is empty.
/// </summary>
public readonly struct FetchedBatches
{
    private readonly FileSlice slice;

    internal FetchedBatches(FileSlice slice) => this.slice = slice;

    internal FetchedBatches(CachedBatches cached) => Cached = cached;

    /// <summary>Gets the batches if they are in memory.</summary>
    internal CachedBatches? Cached { get; }

    /// <summary>Bytes.</summary>
    public int Size => Cached?.Bytes.Length ?? slice.Length;

    /// <summary>The file that holds the <see cref="Size"/> bytes from <paramref name="position"/> on; false when there are none, or when the file system has no handles.</summary>
    public bool TryGetFile([NotNullWhen(true)] out SafeFileHandle? handle, out long position)
    {
        handle = slice.Handle;
        position = slice.Position;
        return handle is not null;
    }

    /// <summary>Copies all bytes to the start of <paramref name="destination"/>.</summary>
    /// <exception cref="IOException">The file cannot be read, or is shorter than it was.</exception>
    public void CopyTo(Span<byte> destination)
    {
        Cached?.Bytes.Span.CopyTo(destination);
        var at = 0;
        while (at < slice.Length)
        {
            var read = slice.Read(destination[at..slice.Length], at);
            if (read == 0)
            {
                throw new EndOfStreamException($"a segment file ends {slice.Length - at} bytes before its range does");
            }

            at += read;
        }
    }

    /// <summary>A copy of all bytes.</summary>
    /// <inheritdoc cref="CopyTo"/>
    public byte[] ToArray()
    {
        var copy = new byte[Size];
        CopyTo(copy);
        return copy;
    }

    /// <summary>The batches, as their headers tell, up to the one that holds <paramref name="upTo"/>.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public IReadOnlyList<FetchedBatch> ReadHeaders(Offset upTo) =>
        (Cached is null ? SlicedBatch.ReadAll(slice, upTo) : SlicedBatch.ReadAll(Cached.Bytes.Span, upTo))
            .ConvertAll(static batch => new FetchedBatch(batch));

    /// <summary>These batches and those between them, in the place of all: only one of the two is to be released.</summary>
    public FetchedBatches Between(in FetchedBatch first, in FetchedBatch last) => Cached is null
        ? new(slice.Part(first.At, last.At + last.Size - first.At))
        : new(Cached with { Bytes = Cached.Bytes[first.At..(last.At + last.Size)] });

    /// <summary>To be called exactly once: the file may be closed then.</summary>
    public void Release()
    {
        slice.Release();
        Cached?.Owner.Release();
    }
}

/// <summary>One of the batches that a read found, as its header tells.</summary>
public readonly struct FetchedBatch
{
    private readonly SlicedBatch batch;

    internal FetchedBatch(SlicedBatch batch) => this.batch = batch;

    public Offset First => batch.First;

    public Offset Last => batch.Last;

    /// <summary>Who wrote it in a transaction; none for all others.</summary>
    public ProducerId Producer => batch.Producer;

    /// <summary>Whether it is the end of a transaction.</summary>
    public bool IsControl => batch.IsControl;

    internal int At => batch.At;

    internal int Size => batch.Size;
}
