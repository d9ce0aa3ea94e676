using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Storage.Tests.Fixtures;

/// <summary>A file system in memory whose disk can fill up, fail, corrupt and lose what was not synced. Deterministic by its seed.</summary>
internal sealed class MemoryFileSystem(int seed = 0) : IFileSystem
{
    private readonly Lock gate = new();
    private readonly Random random = new(seed);
    private readonly HashSet<string> directories = ["/"];
    private readonly HashSet<string> locks = [];
    private readonly HashSet<File> open = [];
    private Dictionary<string, MemoryInode> names = [];
    private Dictionary<string, MemoryInode> durableNames = [];

    /// <summary>Changes of names since the last sync of any directory, in order: journaling file systems keep their order.</summary>
    private readonly List<Action<Dictionary<string, MemoryInode>>> unsyncedNames = [];

    /// <summary>Bytes that may still be written; a write beyond them is short and fails.</summary>
    public long FreeBytes { get; set; } = long.MaxValue;

    /// <summary>Asked before each operation (its name and path); returns the error to throw, or null.</summary>
    public Func<string, string, Exception?>? Fault { get; set; }

    public string? BootId { get; private set; } = "0";

    public bool HoldsOpenNames { get; init; } = !SystemLibrary.IsUnix;

    public int OpenFiles { get; private set; }

    public int Writes { get; private set; }

    public int Syncs { get; private set; }

    public int Opens { get; private set; }

    public int Reads { get; private set; }

    public long BytesRead { get; private set; }

    public int SequentialAdvices { get; private set; }

    /// <summary>The ranges that were sent to the disk ahead of a sync. That makes none of them durable.</summary>
    public ConcurrentQueue<(string Path, long Position, long Length)> WrittenBack { get; } = [];

    /// <summary>What a process's death leaves: everything written, nothing open or locked.</summary>
    public void KillProcess()
    {
        lock (gate)
        {
            open.Clear();
            locks.Clear();
        }
    }

    /// <summary>What a power failure leaves: of unsynced writes and names, any part in any order.</summary>
    public void LosePower()
    {
        lock (gate)
        {
            open.Clear();
            locks.Clear();
            BootId = random.Next().ToString();
            var names = durableNames;
            foreach (var change in unsyncedNames.Take(random.Next(unsyncedNames.Count + 1)))
            {
                change(names);
            }

            unsyncedNames.Clear();
            foreach (var inode in names.Values.Distinct())
            {
                inode.LoseUnsynced(random);
            }

            this.names = names;
            durableNames = new(names);
        }
    }

    public byte[] Content(string path)
    {
        lock (gate)
        {
            return names[path].Bytes[..names[path].Length];
        }
    }

    public void Overwrite(string path, byte[] content)
    {
        lock (gate)
        {
            if (!names.TryGetValue(path, out var inode))
            {
                names[path] = inode = new MemoryInode();
            }

            inode.Bytes = [.. content];
            inode.Length = content.Length;
            inode.MarkDurable();
        }
    }

    /// <summary>A bit rots on the disk, and in what the operating system has read of it.</summary>
    public void FlipBit(string path, long position, int bit)
    {
        lock (gate)
        {
            names[path].FlipBit(position, bit);
        }
    }

    public IEnumerable<string> Paths
    {
        get
        {
            lock (gate)
            {
                return [.. names.Keys];
            }
        }
    }

    public IFile Open(string path, FileOpenMode mode)
    {
        Check("open", path);
        lock (gate)
        {
            if (!directories.Contains(DirectoryOf(path)))
            {
                throw new DirectoryNotFoundException(path);
            }

            if (!this.names.TryGetValue(path, out var inode))
            {
                if (mode is FileOpenMode.Existing or FileOpenMode.Reading)
                {
                    throw new FileNotFoundException(path);
                }

                if (FreeBytes <= 0)
                {
                    throw new DiskFullException(path);
                }

                inode = new MemoryInode();
                var created = inode;
                Change(names => names[path] = created);
            }
            else if (mode == FileOpenMode.CreateEmpty)
            {
                inode.SetLength(0);
            }
            OpenFiles++;
            Opens++;
            var file = new File(this, path, inode);
            open.Add(file);
            return file;
        }
    }

    public bool FileExists(string path)
    {
        lock (gate)
        {
            return names.ContainsKey(path);
        }
    }

    public bool DirectoryExists(string path)
    {
        lock (gate)
        {
            return directories.Contains(path);
        }
    }

    public void CreateDirectory(string path)
    {
        Check("mkdir", path);
        lock (gate)
        {
            for (var directory = path; directory.Length > 1; directory = DirectoryOf(directory))
            {
                directories.Add(directory);
            }
        }
    }

    public void MoveFile(string from, string to)
    {
        Check("rename", from);
        lock (gate)
        {
            if (!this.names.ContainsKey(from))
            {
                throw new FileNotFoundException(from);
            }

            if (HoldsOpenNames && from != to && this.names.TryGetValue(to, out var replaced) && IsOpen(replaced))
            {
                throw new IOException($"Access to the path '{to}' is denied: it is open.");
            }

            Change(names =>
            {
                if (names.Remove(from, out var inode))
                {
                    names[to] = inode;
                }
            });
        }
    }

    public void MoveDirectory(string from, string to)
    {
        Check("rename", from);
        lock (gate)
        {
            if (HoldsOpenNames && this.names.FirstOrDefault(name => DirectoryOf(name.Key) == from && IsOpen(name.Value)).Key is { } held)
            {
                throw new IOException($"Access to the path '{from}' is denied: {held} is open.");
            }

            if (!directories.Remove(from))
            {
                throw new DirectoryNotFoundException(from);
            }

            directories.Add(to);
            foreach (var names in new[] { this.names, durableNames })
            {
                foreach (var path in names.Keys.Where(path => DirectoryOf(path) == from).ToList())
                {
                    names.Remove(path, out var inode);
                    names[to + path[from.Length..]] = inode!;
                }
            }
        }
    }

    public int GradualDeletions { get; private set; }

    public void DeleteFileGradually(string path, long length)
    {
        GradualDeletions++;
        DeleteFile(path);
    }

    public void DeleteFile(string path)
    {
        Check("unlink", path);
        lock (gate)
        {
            if (this.names.ContainsKey(path))
            {
                Change(names => names.Remove(path));
            }
        }
    }

    public void DeleteDirectory(string path)
    {
        Check("unlink", path);
        lock (gate)
        {
            directories.Remove(path);
            foreach (var name in names.Keys.Where(name => DirectoryOf(name) == path).ToList())
            {
                names.Remove(name);
            }
        }
    }

    public IReadOnlyList<FileEntry> List(string directory)
    {
        Check("list", directory);
        lock (gate)
        {
            return
            [
                .. names.Where(name => DirectoryOf(name.Key) == directory)
                    .Select(name => new FileEntry(Path.GetFileName(name.Key), false, name.Value.Length, 0)),
                .. directories.Where(path => path != directory && DirectoryOf(path) == directory)
                    .Select(path => new FileEntry(Path.GetFileName(path), true, 0, 0)),
            ];
        }
    }

    public void SyncDirectory(string path)
    {
        Check("fsync", path);
        SyncNames();
    }

    public bool TrySyncAll(string path)
    {
        Check("fsync", path);
        lock (gate)
        {
            foreach (var inode in names.Values)
            {
                inode.MarkDurable();
            }

            SyncNames();
            return true;
        }
    }

    public IDisposable? TryLock(string path)
    {
        lock (gate)
        {
            return locks.Add(path) ? new Unlock(this, path) : null;
        }
    }

    public long AvailableBytes(string path) => FreeBytes;

    public long TotalBytes(string path) => long.MaxValue;

    private void Change(Action<Dictionary<string, MemoryInode>> change)
    {
        change(names);
        unsyncedNames.Add(change);
    }

    private bool IsOpen(MemoryInode inode) => open.Any(file => file.Inode == inode);

    private void SyncNames()
    {
        lock (gate)
        {
            durableNames = new(names);
            unsyncedNames.Clear();
        }
    }

    private static string DirectoryOf(string path) => Path.GetDirectoryName(path) ?? "/";

    private void Check(string operation, string path)
    {
        if (Fault?.Invoke(operation, path) is { } error)
        {
            throw error;
        }
    }

    private sealed class Unlock(MemoryFileSystem owner, string path) : IDisposable
    {
        public void Dispose()
        {
            lock (owner.gate)
            {
                owner.locks.Remove(path);
            }
        }
    }

    private sealed class File(MemoryFileSystem owner, string path, MemoryInode inode) : IFile
    {
        private bool closed;

        public MemoryInode Inode => inode;

        public long Length
        {
            get
            {
                lock (owner.gate)
                {
                    return inode.Length;
                }
            }
        }

        public SafeFileHandle? Handle => null;

        public int Read(Span<byte> buffer, long position)
        {
            owner.Check("read", path);
            lock (owner.gate)
            {
                ObjectDisposedException.ThrowIf(closed, this);
                if (position >= inode.Length)
                {
                    return 0;
                }

                var count = (int)Math.Min(buffer.Length, inode.Length - position);
                inode.Bytes.AsSpan((int)position, count).CopyTo(buffer);
                owner.Reads++;
                owner.BytesRead += count;
                return count;
            }
        }

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            owner.Check("write", path);
            lock (owner.gate)
            {
                ObjectDisposedException.ThrowIf(closed, this);
                owner.Writes++;
                var grown = position + bytes.Length - inode.Length;
                if (grown > owner.FreeBytes)
                {
                    inode.Write(bytes[..(int)Math.Max(0, bytes.Length - (grown - owner.FreeBytes))], position);
                    owner.FreeBytes = 0;
                    throw new DiskFullException(path);
                }
                if (grown > 0)
                {
                    owner.FreeBytes -= grown;
                }

                inode.Write(bytes, position);
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position) =>
            Write(buffers.SelectMany(buffer => buffer.ToArray()).ToArray(), position);

        public void SetLength(long length)
        {
            owner.Check("truncate", path);
            lock (owner.gate)
            {
                inode.SetLength(length);
            }
        }

        public void BeginWriteBack(long position, long length) => owner.WrittenBack.Enqueue((path, position, length));

        public void WriteBack(long position, long length) => owner.Check("writeback", path);

        public void AdviseSequential() => owner.SequentialAdvices++;

        public void Sync()
        {
            int writes;
            lock (owner.gate)
            {
                writes = inode.UnsyncedWrites;
            }

            owner.Check("fsync", path);
            lock (owner.gate)
            {
                owner.Syncs++;
                // What is written while it runs need not be part of it.
                inode.MarkDurable(writes);
                // A commit of the file system's journal takes the names with it.
                owner.SyncNames();
            }
        }

        public void Dispose()
        {
            lock (owner.gate)
            {
                if (!closed)
                {
                    owner.OpenFiles--;
                }

                closed = true;
                owner.open.Remove(this);
            }
        }
    }
}
