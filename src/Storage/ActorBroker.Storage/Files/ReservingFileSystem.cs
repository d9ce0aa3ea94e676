using ActorBroker.Model;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Storage.Files;

/// <summary>
/// Retries operations that fail on a full disk after releasing a part of the directory's <see cref="SpaceReserve"/>.
/// The records of user topics, and files that the node can do without, never use the reserve.
/// </summary>
internal sealed class ReservingFileSystem(IFileSystem files, SpaceReserve[] reserves) : IFileSystem
{
    /// <summary>Covers block rounding and the file system's own metadata. Each further attempt releases four times as much.</summary>
    private const int SlackBytes = 16 * 1024;
    private const int MaxAttempts = 3;
    private const string PartialSnapshotSuffix = ".part";

    public string? BootId => files.BootId;

    public bool HoldsOpenNames => files.HoldsOpenNames;

    public IFile Open(string path, FileOpenMode mode)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                return new ReservingFile(this, path, files.Open(path, mode));
            }
            catch (DiskFullException) when (TryRelease(path, 0, attempt))
            {
            }
        }
    }

    public string? IdentityOf(string path) => files.IdentityOf(path);

    public bool FileExists(string path) => files.FileExists(path);

    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    public void CreateDirectory(string path) => Retry(path, () => files.CreateDirectory(path));

    public void MoveFile(string from, string to) => Retry(to, () => files.MoveFile(from, to));

    public void MoveDirectory(string from, string to) => Retry(to, () => files.MoveDirectory(from, to));

    public void DeleteFile(string path) => Retry(path, () => files.DeleteFile(path));

    public void DeleteFileGradually(string path, long length) => Retry(path, () => files.DeleteFileGradually(path, length));

    public void DeleteDirectory(string path) => Retry(path, () => files.DeleteDirectory(path));

    public IReadOnlyList<FileEntry> List(string directory) => files.List(directory);

    public void SyncDirectory(string path) => files.SyncDirectory(path);

    public bool TrySyncAll(string path) => files.TrySyncAll(path);

    public IDisposable? TryLock(string path) => files.TryLock(path);

    public long AvailableBytes(string path) => files.AvailableBytes(path);

    public long TotalBytes(string path) => files.TotalBytes(path);

    private void Retry(string path, Action operation)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                operation();
                return;
            }
            catch (DiskFullException) when (TryRelease(path, 0, attempt))
            {
            }
        }
    }

    private bool TryRelease(string path, long bytes, int attempt)
    {
        var reserve = reserves.Where(one => path.StartsWith(one.Directory, StringComparison.Ordinal)).MaxBy(one => one.Directory.Length);
        return attempt < MaxAttempts && reserve is not null
            && reserve.TryRelease(bytes + (SlackBytes << (2 * attempt)), bytes == 0 ? 0 : ProtectedBytes(reserve, path));
    }

    /// <summary>Returns the part of the reserve that a write to the file must leave to more important files.</summary>
    private static long ProtectedBytes(SpaceReserve reserve, string path)
    {
        var (name, suffix) = (Path.GetFileName(path), Path.GetExtension(path));
        if (suffix is LogFileNames.CleanedFileSuffix or PartialSnapshotSuffix
            || name is ".actorbroker_probe" or Segments.ManifestFile.Name
            || name.StartsWith(LogFileNames.CommitLog, StringComparison.Ordinal))
        {
            return long.MaxValue;
        }

        if (suffix != LogFileNames.LogSuffix || reserve.IsReplaying)
        {
            return 0;
        }

        return !LogFileNames.TryParseDirectory(Path.GetFileName(Path.GetDirectoryName(path))!, out var partition) ? long.MaxValue
            : partition.Topic == TopicName.ClusterMetadata ? 0
            : TopicName.IsInternal(partition.Topic) ? reserve.TargetBytes / 2
            : long.MaxValue;
    }

    private sealed class ReservingFile(ReservingFileSystem owner, string path, IFile file) : IFile
    {
        public long Length => file.Length;

        public SafeFileHandle? Handle => file.Handle;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            for (var attempt = 0; ; attempt++)
            {
                try
                {
                    file.Write(bytes, position);
                    return;
                }
                catch (DiskFullException) when (owner.TryRelease(path, bytes.Length, attempt))
                {
                }
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            for (var attempt = 0; ; attempt++)
            {
                try
                {
                    file.Write(buffers, position);
                    return;
                }
                catch (DiskFullException) when (owner.TryRelease(path, buffers.Sum(static buffer => (long)buffer.Length), attempt))
                {
                }
            }
        }

        public void SetLength(long length) => owner.Retry(path, () => file.SetLength(length));

        public bool TryAllocate(long position, long length) => file.TryAllocate(position, length);

        public void Sync() => file.Sync();

        public void BeginWriteBack(long position, long length) => file.BeginWriteBack(position, length);

        public void WriteBack(long position, long length) => file.WriteBack(position, length);

        public void AdviseSequential() => file.AdviseSequential();

        public void Dispose() => file.Dispose();
    }
}
