using System.Collections.Concurrent;
using ActorBroker.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Testing.Disks;

/// <summary>What a node has of its disk, which can fill up and lose its power.</summary>
internal sealed class NodeDisk(IFileSystem files) : IFileSystem
{
    private const string LogSuffix = ".log";

    /// <summary>Segments with bytes that no sync has covered, and where the first of them is.</summary>
    private readonly ConcurrentDictionary<string, long> unsynced = new(StringComparer.Ordinal);
    private volatile bool isFull;
    private int powerCycles;

    public string? BootId => $"{powerCycles}";

    public bool HoldsOpenNames => files.HoldsOpenNames;

    /// <summary>Whether nothing is free but the reserve that the node keeps for itself.</summary>
    public bool IsFull
    {
        get => isFull;
        set => isFull = value;
    }

    /// <summary>Called when somebody asks for room while there is none.</summary>
    public Action FoundFull { get; set; } = static () => { };

    /// <summary>
    /// Of each segment half of what was not synced is gone, most likely in the middle of a batch. Only while nobody uses the disk.
    /// </summary>
    /// <returns>How many bytes that were.</returns>
    /// <param name="affects">Selects the segments by their path; null for all.</param>
    public long LosePower(Func<string, bool>? affects = null)
    {
        var lost = 0L;
        powerCycles++;
        foreach (var (path, from) in unsynced)
        {
            if (files.FileExists(path) && affects?.Invoke(path) != false)
            {
                using var segment = files.Open(path, FileOpenMode.Existing);
                var kept = from + (Math.Max(0, segment.Length - from) / 2);
                lost += Math.Max(0, segment.Length - kept);
                segment.SetLength(Math.Min(kept, segment.Length));
            }
        }

        unsynced.Clear();
        return lost;
    }

    public IFile Open(string path, FileOpenMode mode) => new NodeFile(this, path, files.Open(path, mode));

    public bool FileExists(string path) => files.FileExists(path);

    public bool DirectoryExists(string path) => files.DirectoryExists(path);

    public void CreateDirectory(string path) => files.CreateDirectory(path);

    public void MoveFile(string from, string to) => files.MoveFile(from, to);

    public void MoveDirectory(string from, string to) => files.MoveDirectory(from, to);

    public void DeleteFile(string path) => files.DeleteFile(path);

    public void DeleteDirectory(string path) => files.DeleteDirectory(path);

    public IReadOnlyList<FileEntry> List(string directory) => files.List(directory);

    public void SyncDirectory(string path) => files.SyncDirectory(path);

    public bool TrySyncAll(string path)
    {
        if (!files.TrySyncAll(path))
        {
            return false;
        }

        unsynced.Clear();
        return true;
    }

    public IDisposable? TryLock(string path) => files.TryLock(path);

    public long AvailableBytes(string path)
    {
        if (!isFull)
        {
            return files.AvailableBytes(path);
        }

        FoundFull();
        return 0;
    }

    public long TotalBytes(string path) => files.TotalBytes(path);

    private void NoteWrite(string path, long position)
    {
        if (path.EndsWith(LogSuffix, StringComparison.Ordinal))
        {
            unsynced.TryAdd(path, position);
        }
    }

    private sealed class NodeFile(NodeDisk disk, string path, IFile file) : IFile
    {
        public long Length => file.Length;

        public SafeFileHandle? Handle => file.Handle;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            disk.NoteWrite(path, position);
            file.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            disk.NoteWrite(path, position);
            file.Write(buffers, position);
        }

        public void SetLength(long length)
        {
            disk.NoteWrite(path, length);
            file.SetLength(length);
        }

        public void Sync()
        {
            file.Sync();
            disk.unsynced.TryRemove(path, out _);
        }

        public void Dispose() => file.Dispose();
    }
}
