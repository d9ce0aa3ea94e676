using ActorBroker.Connect;

namespace ActorBroker.Connectors.Storage.Writing;

/// <summary>Uploaded data that readers cannot see yet. It is stored as JSON in commits, so its names must not change.</summary>
/// <param name="Path">Where the file is published. Empty in a listing of the connector's own staging directory.</param>
/// <param name="Id">The multipart upload id or the temporary path.</param>
/// <param name="Length">The bytes uploaded.</param>
/// <param name="Parts">The ETags of an S3 upload, or the names of Azure's blocks.</param>
internal sealed record StagedFile(string Path, string Id, long Length, string[] Parts);

/// <summary>
/// A store in which one task can upload a file and any task can publish it atomically. A call that throws
/// <see cref="RetriableConnectException"/> can be repeated.
/// </summary>
internal interface IStagingStore : IDisposable
{
    /// <summary>The largest manifest or directory listing that is read.</summary>
    const int MaxResponseBytes = 64 << 20;

    Task<StagedFile> BeginAsync(SinkPartition partition, string path, CancellationToken cancellationToken);

    Task<StagedFile> UploadAsync(StagedFile file, ArraySegment<byte> part, CancellationToken cancellationToken);

    /// <returns>True if this or an earlier call published the file, and false if its data is gone.</returns>
    Task<bool> PublishAsync(StagedFile file, CancellationToken cancellationToken);

    /// <summary>Checks whether a path is taken. A store that overrides this method keeps both files if offsets repeat.</summary>
    /// <param name="content">The whole new file; null if it cannot be compared.</param>
    Task<ExistingFile> CompareAsync(string path, ReadOnlyMemory<byte>? content, CancellationToken cancellationToken) =>
        Task.FromResult(ExistingFile.None);

    /// <summary>Deletes staged data. It does not affect a published file.</summary>
    Task DiscardAsync(StagedFile file, CancellationToken cancellationToken);

    Task<List<StagedFile>> ListStagedAsync(SinkPartition partition, CancellationToken cancellationToken);

    /// <summary>Returns the offset after each partition's published files, as far as their names reveal it.</summary>
    Task<Dictionary<SinkPartition, long>> FindEndOffsetsAsync(string topic, CancellationToken cancellationToken);

    /// <summary>Notes a log from which a topic's files are written. Returns false if their names also have another log's offsets.</summary>
    Task<bool> RegisterLogAsync(string topic, string log, CancellationToken cancellationToken) => Task.FromResult(true);

    /// <summary>Lists the paths of the published files below a directory, which may be missing.</summary>
    IAsyncEnumerable<string> ListPublishedAsync(string directory, CancellationToken cancellationToken);

    /// <summary>Moves a published file. It does nothing if the file is missing.</summary>
    Task MoveAsync(string path, string destination, CancellationToken cancellationToken);

    Task WriteManifestAsync(string name, byte[] content, CancellationToken cancellationToken);

    /// <exception cref="FileNotFoundException">The manifest does not exist.</exception>
    Task<byte[]> ReadManifestAsync(string name, CancellationToken cancellationToken);

    Task DeleteManifestAsync(string name, CancellationToken cancellationToken);
}
