using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model.Security;
using ActorBroker.Storage.Files;

namespace ActorBroker.Backup;

/// <summary>A locked backup directory. Replacing the manifest is the only step that changes what a restore reads.</summary>
internal sealed class BackupDirectory : IBackupReader, IBackupWriter, IDisposable
{
    private const int BlockBytes = 1024 * 1024;
    private const string ManifestName = "backup.json";
    private const string CheckpointName = "checkpoint.json";
    private const string LockName = "backup.lock";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly FileStream? lockFile;

    private BackupDirectory(string root, KeyRing? keys, Func<string, FileStream?> openLock)
    {
        Location = root;
        Keys = keys ?? KeyRing.Empty;
        try
        {
            lockFile = openLock(Path.Combine(root, LockName));
        }
        catch (IOException error) when (File.Exists(Path.Combine(root, LockName)))
        {
            throw new BackupException($"Failed to lock {root}. If another backup or restore is using it, retry later. {error.Message}");
        }
    }

    public string Location { get; }

    public KeyRing Keys { get; }

    public bool IsRemote => false;

    public BackupManifest Manifest => field ??= Read(ManifestName) ?? throw new BackupException(
        $"{Location} has no readable {ManifestName}. Check --dir and its permissions. If the first backup was interrupted, run it again.");

    public IReadOnlyList<MissingRange> Missing => [];

    public long MaxFileBytes => 128 * 1024 * 1024;

    public bool ReplacesPrevious => true;

    private string Data => Path.Combine(Location, "data");

    public static BackupDirectory OpenForWriting(string root, KeyRing? keys = null)
    {
        if (File.Exists(root))
        {
            throw new BackupException($"{root} is a file. Set --dir to a directory.");
        }

        CreatePrivateDirectory(root);
        var names = Directory.GetFileSystemEntries(root).Select(Path.GetFileName).ToList();
        if (!names.Contains(ManifestName) && !names.Contains(LockName)
            && names.Exists(static name => name is not ("lost+found" or ['.', ..])))
        {
            throw new BackupException($"{root} is not empty and does not contain a backup. Choose a new or empty directory.");
        }

        return new BackupDirectory(root, keys, static path => OpenPrivate(path, FileMode.OpenOrCreate));
    }

    /// <summary>Opens a backup without writing to it, so that it can be on read-only storage.</summary>
    public static BackupDirectory OpenForReading(string root, KeyRing? keys = null) =>
        new(root, keys, static path => File.Exists(path) ? File.OpenRead(path) : null);

    public static BackupException Damaged(string path, string reason) =>
        new($"The backup is damaged: {path} {reason}. Replace the file from another copy, or back up to a new directory.");

    public string NameOf(SavedFile file) => PathOf(file.Id);

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(SavedFile file, [EnumeratorCancellation] CancellationToken cancellation)
    {
        CheckSize(file);
        await using var stream = new FileStream(NameOf(file), FileMode.Open, FileAccess.Read, FileShare.Read, bufferSize: 0);
        var blocks = new BatchBlocks(file, NameOf(file), BlockBytes, (position, buffer, token) =>
        {
            stream.Position = position;
            return stream.ReadExactlyAsync(buffer, token).AsTask();
        });
        await foreach (var block in blocks.ReadAsync(cancellation))
        {
            yield return block;
        }
    }

    /// <summary>Records nothing, because a directory belongs to one cluster.</summary>
    public Task RecordRebuildAsync(BatchClient client, CancellationToken cancellation) => Task.CompletedTask;

    public Task<(BackupManifest? Completed, BackupManifest? Interrupted)> BeginAsync(
        string clusterId, IReadOnlyList<TopicDescription> topics, CancellationToken cancellation)
    {
        var (completed, checkpoint) = (Read(ManifestName), Read(CheckpointName));
        if (completed is null && checkpoint?.Run != 1 && Directory.Exists(Data) && Directory.EnumerateFiles(Data).Any())
        {
            throw Damaged(Path.Combine(Location, ManifestName), "is missing");
        }

        var interrupted = checkpoint?.Run == (completed?.Run ?? 0) + 1 ? checkpoint : null;
        if ((completed ?? interrupted) is { } earlier && earlier.ClusterId != clusterId)
        {
            throw new BackupException($"{Location} is a backup of cluster {earlier.ClusterId}, not {clusterId}. Choose a new directory.");
        }

        List<SavedFile> files = [.. completed?.AllFiles() ?? [], .. interrupted?.AllFiles() ?? []];
        files.ForEach(CheckSize);
        DeleteAllExcept(files);
        return Task.FromResult((completed, interrupted));
    }

    public Task<IReadOnlyList<SavedFile>> ChooseFilesAsync(SavedTopic topic, int index, long end, CancellationToken cancellation) =>
        Task.FromResult(topic.Partitions[index].Files);

    public IBackupFile CreateFile(Guid id) => new DataFile(OpenPrivate(PathOf(id), FileMode.CreateNew));

    public bool Retains(SavedTopic earlier) => true;

    public Task CheckpointAsync(BackupManifest manifest, CancellationToken cancellation)
    {
        Write(CheckpointName, manifest);
        return Task.CompletedTask;
    }

    public Task CommitAsync(BackupManifest manifest, CancellationToken cancellation)
    {
        Write(ManifestName, manifest);
        File.Delete(Path.Combine(Location, CheckpointName));
        DeleteAllExcept(manifest.AllFiles());
        return Task.CompletedTask;
    }

    public void Dispose() => lockFile?.Dispose();

    public ValueTask DisposeAsync() => lockFile?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static void CreatePrivateDirectory(string path) => _ = OperatingSystem.IsWindows()
        ? Directory.CreateDirectory(path)
        : Directory.CreateDirectory(path, OwnerOnly | UnixFileMode.UserExecute);

    private static FileStream OpenPrivate(string path, FileMode mode)
    {
        var options = new FileStreamOptions { Mode = mode, Access = FileAccess.Write, Share = FileShare.None, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        return new FileStream(path, options);
    }

    private string PathOf(Guid id) => Path.Combine(Data, $"{id}.batches");

    private void CheckSize(SavedFile file)
    {
        var found = new FileInfo(PathOf(file.Id));
        var expected = EncryptedFile.StoredBytesOf(file);
        if (!found.Exists || found.Length != expected)
        {
            throw Damaged(PathOf(file.Id), found.Exists ? $"has {found.Length} bytes instead of {expected}" : "is missing");
        }
    }

    private void DeleteAllExcept(IEnumerable<SavedFile> files)
    {
        var referenced = files.Select(static file => file.Id).ToHashSet();
        foreach (var path in Directory.Exists(Data) ? Directory.GetFiles(Data, "*.batches") : [])
        {
            if (Guid.TryParse(Path.GetFileNameWithoutExtension(path), out var id) && !referenced.Contains(id))
            {
                File.Delete(path);
            }
        }
    }

    private BackupManifest? Read(string name)
    {
        var path = Path.Combine(Location, name);
        if (!File.Exists(path))
        {
            return null;
        }

        // An editor or a file transfer may have changed the encoding or the line endings.
        var text = File.ReadAllText(path).Replace("\r\n", "\n", StringComparison.Ordinal);
        return BackupDocument.DecodeManifest(path, Encoding.UTF8.GetBytes(text), Keys);
    }

    private void Write(string name, BackupManifest manifest)
    {
        CreatePrivateDirectory(Data);
        RealFileSystem.Instance.SyncDirectory(Data);
        var temporary = Path.Combine(Location, "manifest.tmp");
        File.Delete(temporary);
        using (var file = OpenPrivate(temporary, FileMode.CreateNew))
        {
            file.Write(BackupDocument.EncodeManifest(manifest, Keys));
            file.Flush(flushToDisk: true);
        }

        File.Move(temporary, Path.Combine(Location, name), overwrite: true);
        RealFileSystem.Instance.SyncDirectory(Location);
    }

    private sealed class DataFile(FileStream stream) : IBackupFile
    {
        private bool isComplete;

        public long Length => stream.Position;

        public void Write(ReadOnlySpan<byte> bytes) => stream.Write(bytes);

        public Task CompleteAsync(CancellationToken cancellation)
        {
            stream.Flush(flushToDisk: true);
            isComplete = true;
            return Task.CompletedTask;
        }

        public void Dispose()
        {
            stream.Dispose();
            if (!isComplete)
            {
                File.Delete(stream.Name);
            }
        }
    }
}
