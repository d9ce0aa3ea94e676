namespace ActorBroker.Backup;

/// <summary>One restore point: a backup directory, or a point in an object store. Implementations are thread-safe.</summary>
internal interface IBackupReader : IAsyncDisposable
{
    /// <summary>Gets the path or URL, for messages.</summary>
    string Location { get; }

    /// <summary>Gets whether each read of a file is a download.</summary>
    bool IsRemote { get; }

    /// <summary>Gets the manifest, without the files of <see cref="Missing"/>.</summary>
    BackupManifest Manifest { get; }

    /// <summary>Gets the offsets that the backup only referred to, and that the tiered store no longer has.</summary>
    IReadOnlyList<MissingRange> Missing { get; }

    /// <summary>Returns the path or URL of a file, for messages.</summary>
    string NameOf(SavedFile file);

    /// <summary>Reads a file in blocks of whole batches. Each block is valid until the next one is requested.</summary>
    /// <exception cref="BackupException">The file is damaged. A wrong checksum is reported instead of the last block.</exception>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, CancellationToken cancellation);

    /// <summary>Records that the client's cluster was rebuilt from this point, so that its backups can follow in the same place.</summary>
    Task RecordRebuildAsync(BatchClient client, CancellationToken cancellation);
}

/// <summary>The offsets from <paramref name="From"/> up to, but excluding, <paramref name="To"/>.</summary>
internal sealed record MissingRange(string Topic, int Generation, int Partition, long From, long To)
{
    public override string ToString() => $"Offsets {From} to {To - 1} of {Topic}-{Partition} are no longer in the tiered store.";
}
