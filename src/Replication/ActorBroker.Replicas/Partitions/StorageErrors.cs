using System.Diagnostics;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;

namespace ActorBroker.Replicas.Partitions;

/// <summary>What the journal says, in the words of replicas.</summary>
internal static class StorageErrors
{
    public static ReplicaError ToReplicaError(this AppendStatus status) => status switch
    {
        AppendStatus.Appended or AppendStatus.Duplicate => ReplicaError.None,
        AppendStatus.OutOfOrderSequence => ReplicaError.OutOfOrderSequence,
        AppendStatus.InvalidProducerEpoch => ReplicaError.InvalidProducerEpoch,
        AppendStatus.InvalidTransactionState => ReplicaError.InvalidTransactionState,
        AppendStatus.TransactionCoordinatorFenced => ReplicaError.TransactionCoordinatorFenced,
        AppendStatus.TooLargeForSegment => ReplicaError.TooLargeForSegment,
        AppendStatus.InvalidBatches => ReplicaError.InvalidBatches,
        AppendStatus.DiskFull => ReplicaError.DiskFull,
        AppendStatus.StorageError => ReplicaError.Offline,
        _ => throw new UnreachableException($"{status} is not a valid append status"),
    };

    /// <summary>For people: what happened, and where.</summary>
    public static string? Explain(AppendStatus status, PartitionLog log) => status switch
    {
        AppendStatus.DiskFull when log.Directory is { IsFull: true, MinFreeBytes: > 0 } directory =>
            $"The disk of log directory {directory.Path} is full: less than the reserve of {directory.MinFreeBytes} bytes is free.",
        AppendStatus.DiskFull => $"The disk of log directory {log.Directory.Path} is full.",
        AppendStatus.StorageError => $"Log directory {log.Directory.Path} is offline: {log.Directory.Failure?.Message}",
        AppendStatus.TooLargeForSegment => $"The records are larger than segment.bytes ({log.Config.SegmentBytes}).",
        _ => null,
    };

    /// <summary>Why a log takes no appends any more.</summary>
    public static IOException WhyClosed(PartitionLog log) =>
        log.Directory.Failure is { } failure ? new DirectoryOfflineException(log.Directory.Path, failure) : new IOException("the log is closed");
}
