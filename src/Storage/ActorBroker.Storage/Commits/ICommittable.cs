using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>The bytes at the end of a log that a power failure could lose. They all lie in its active segment, whose name and earlier bytes it cannot.</summary>
/// <param name="Segment">The base offset of the segment.</param>
/// <param name="EndOffset">The offset behind them.</param>
internal readonly record struct LogTail(PartitionDirectory Directory, Offset Segment, LogFile File, int Position, int Length, Offset EndOffset);

/// <summary>A log whose newest bytes can be made durable by a copy in the <see cref="CommitLog"/>. Any thread.</summary>
internal interface ICommittable : IFlushable
{
    DirectoryState Directory { get; }

    /// <summary>Null when more than such bytes has to be synced.</summary>
    LogTail? FindTail();

    /// <summary>The copy is on disk.</summary>
    void NoteCommitted(in LogTail tail);
}
