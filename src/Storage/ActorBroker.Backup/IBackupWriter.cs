using ActorBroker.Client;
using ActorBroker.Model.Security;

namespace ActorBroker.Backup;

/// <summary>The destination of one backup run. Only the commit changes what a restore reads. Implementations are thread-safe.</summary>
internal interface IBackupWriter : IAsyncDisposable
{
    /// <summary>Gets the size after which a data file is closed.</summary>
    long MaxFileBytes { get; }

    KeyRing Keys { get; }

    /// <summary>Gets whether the commit replaces the previous run's manifest, instead of adding a restore point.</summary>
    bool ReplacesPrevious { get; }

    /// <summary>Returns the last completed run and the run that was interrupted after it. Either can be null.</summary>
    /// <param name="topics">All topics of the cluster, including internal ones.</param>
    /// <exception cref="BackupException">The destination belongs to another cluster, or is damaged.</exception>
    Task<(BackupManifest? Completed, BackupManifest? Interrupted)> BeginAsync(
        string clusterId, IReadOnlyList<TopicDescription> topics, CancellationToken cancellation);

    /// <summary>Returns the files of a partition after which the copy continues. None of them reaches beyond the end offset.</summary>
    Task<IReadOnlyList<SavedFile>> ChooseFilesAsync(SavedTopic topic, int index, long end, CancellationToken cancellation);

    IBackupFile CreateFile(Guid id);

    /// <inheritdoc cref="IBackupReader.ReadAsync"/>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, CancellationToken cancellation);

    /// <summary>Returns whether the new manifest still lists a topic of the previous one that this run has not copied.</summary>
    bool Retains(SavedTopic earlier);

    Task CheckpointAsync(BackupManifest manifest, CancellationToken cancellation);

    Task CommitAsync(BackupManifest manifest, CancellationToken cancellation);
}

/// <summary>A data file that is being written. Disposal discards it unless it is complete.</summary>
internal interface IBackupFile : IDisposable
{
    long Length { get; }

    void Write(ReadOnlySpan<byte> bytes);

    /// <summary>Makes the file durable.</summary>
    Task CompleteAsync(CancellationToken cancellation);
}
