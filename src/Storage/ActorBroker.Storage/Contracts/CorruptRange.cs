using ActorBroker.Model;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Contracts;

/// <summary>Bytes of a segment that are no longer what was written.</summary>
/// <param name="File">Path of the segment file.</param>
/// <param name="Position">Where the damage starts in the file; batches in front of it are whole.</param>
/// <param name="Length">Bytes that cannot be served: one batch, or up to the next known batch boundary when even its header is gone.</param>
/// <param name="Offset">The first offset that is affected.</param>
public sealed record CorruptRange(TopicPartition Partition, string File, long Position, long Length, Offset Offset, string Problem)
{
    /// <summary>Gets the change that repairs the batch without another replica, if only its offset or epoch is wrong.</summary>
    internal HeaderFix? Fix { get; init; }
}
