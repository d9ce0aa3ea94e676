using ActorBroker.Storage.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Testing.Disks;

/// <summary>
/// A file system in memory, for any number of threads. Files grow in pages of 4 KiB; one that is only made long takes no memory. Everything that was written is durable at once: what a power failure
/// would take is the matter of <see cref="NodeDisk"/>.
/// </summary>
/// <param name="capacityBytes">Memory for the contents of all files.</param>
/// <param name="time">The clock of the times at which files were written.</param>
internal sealed class MemoryDisk(long capacityBytes = long.MaxValue, TimeProvider? time = null) : IFileSystem
{
    private readonly Lock gate = new();
    private MemoryFolder root = new();
    private readonly HashSet<string> locks = new(StringComparer.Ordinal);
    private readonly TimeProvider time = time ?? TimeProvider.System;
    private long usedBytes;
    private int openFiles;

    public string? BootId => "memory";

    /// <summary>Files and locks that somebody has open: none when a node has ended.</summary>
    public int OpenCount
    {
        get
        {
            lock (gate)
            {
                return openFiles + locks.Count;
            }
        }
    }

    /// <summary>Memory that the files take now.</summary>
    public long UsedBytes => Volatile.Read(ref usedBytes);

    internal long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public IFile Open(string path, FileOpenMode mode)
    {
        lock (gate)
        {
            var folder = FolderOf(path, out var name);
            if (!folder.Files.TryGetValue(name, out var file))
            {
                if (mode is FileOpenMode.Existing or FileOpenMode.Reading)
                {
                    throw new FileNotFoundException($"file {path} does not exist", path);
                }

                folder.Files[name] = file = new MemoryFile(this);
            }
            else if (mode == FileOpenMode.CreateEmpty)
            {
                file.SetLength(0);
            }

            openFiles++;
            return new OpenFile(this, path, file);
        }
    }

    public bool FileExists(string path)
    {
        lock (gate)
        {
            return Find(Path.GetDirectoryName(path)!)?.Files.ContainsKey(Path.GetFileName(path)) ?? false;
        }
    }

    public bool DirectoryExists(string path)
    {
        lock (gate)
        {
            return Find(path) is not null;
        }
    }

    public void CreateDirectory(string path)
    {
        lock (gate)
        {
            var folder = root;
            foreach (var name in NamesOf(path))
            {
                if (!folder.Folders.TryGetValue(name, out var next))
                {
                    folder.Folders[name] = next = new MemoryFolder();
                }

                folder = next;
            }
        }
    }

    public void MoveFile(string from, string to)
    {
        lock (gate)
        {
            var target = FolderOf(to, out var newName);
            if (!FolderOf(from, out var oldName).Files.Remove(oldName, out var file))
            {
                throw new FileNotFoundException($"file {from} does not exist", from);
            }

            if (target.Files.TryGetValue(newName, out var replaced) && replaced != file)
            {
                replaced.Unlink();
            }

            target.Files[newName] = file;
        }
    }

    public void MoveDirectory(string from, string to)
    {
        lock (gate)
        {
            var target = FolderOf(to, out var newName);
            if (target.Folders.ContainsKey(newName) || target.Files.ContainsKey(newName))
            {
                throw new IOException($"{to} already exists");
            }

            if (!FolderOf(from, out var oldName).Folders.Remove(oldName, out var folder))
            {
                throw new DirectoryNotFoundException($"directory {from} does not exist");
            }

            target.Folders[newName] = folder;
        }
    }

    public void DeleteFile(string path)
    {
        lock (gate)
        {
            if (Find(Path.GetDirectoryName(path)!) is { } folder && folder.Files.Remove(Path.GetFileName(path), out var file))
            {
                file.Unlink();
            }
        }
    }

    public void DeleteDirectory(string path)
    {
        lock (gate)
        {
            if (Find(Path.GetDirectoryName(path)!) is { } parent && parent.Folders.Remove(Path.GetFileName(path), out var folder))
            {
                folder.Unlink();
            }
        }
    }

    public IReadOnlyList<FileEntry> List(string directory)
    {
        lock (gate)
        {
            var folder = Find(directory) ?? throw new DirectoryNotFoundException($"directory {directory} does not exist");
            return
            [
                .. folder.Files.Select(static file => new FileEntry(file.Key, false, file.Value.Length, file.Value.LastWriteMs)),
                .. folder.Folders.Keys.Select(static name => new FileEntry(name, true, 0, 0)),
            ];
        }
    }

    public void SyncDirectory(string path)
    {
    }

    public bool TrySyncAll(string path) => true;

    public IDisposable? TryLock(string path)
    {
        lock (gate)
        {
            return locks.Add(path) ? new Unlock(this, path) : null;
        }
    }

    public long AvailableBytes(string path) => capacityBytes - UsedBytes;

    public long TotalBytes(string path) => capacityBytes;

    /// <summary>A copy of everything, which takes memory of its own. Only while nobody writes.</summary>
    public MemoryFolder Copy()
    {
        lock (gate)
        {
            return root.Copy(isCounted: false);
        }
    }

    /// <summary>Puts a copy in the place of everything. Only while nobody has a file open.</summary>
    public void Replace(MemoryFolder copy)
    {
        lock (gate)
        {
            root.Unlink();
            root = copy.Copy(isCounted: true);
        }
    }

    /// <summary>Takes memory for a page, when there is any left.</summary>
    internal bool TryTake(int bytes)
    {
        if (Interlocked.Add(ref usedBytes, bytes) <= capacityBytes)
        {
            return true;
        }

        GiveBack(bytes);
        return false;
    }

    internal void GiveBack(long bytes) => Interlocked.Add(ref usedBytes, -bytes);

    private static string[] NamesOf(string path) => path.Split([Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar], StringSplitOptions.RemoveEmptyEntries);

    private MemoryFolder? Find(string path)
    {
        var folder = root;
        foreach (var name in NamesOf(path))
        {
            if (!folder.Folders.TryGetValue(name, out folder))
            {
                return null;
            }
        }

        return folder;
    }

    private MemoryFolder FolderOf(string path, out string name)
    {
        name = Path.GetFileName(path);
        return Find(Path.GetDirectoryName(path)!) ?? throw new DirectoryNotFoundException($"the parent directory of {path} does not exist");
    }

    private sealed class Unlock(MemoryDisk disk, string path) : IDisposable
    {
        private bool isDone;

        /// <summary>Once: afterwards the lock may be somebody else's.</summary>
        public void Dispose()
        {
            lock (disk.gate)
            {
                if (!isDone)
                {
                    isDone = true;
                    disk.locks.Remove(path);
                }
            }
        }
    }

    /// <summary>Without a handle, so that answers are copied from here instead of sent by the kernel.</summary>
    private sealed class OpenFile(MemoryDisk disk, string path, MemoryFile file) : IFile
    {
        private bool isClosed;

        public long Length => file.Length;

        public SafeFileHandle? Handle => null;

        public int Read(Span<byte> buffer, long position)
        {
            ObjectDisposedException.ThrowIf(isClosed, this);
            return file.Read(buffer, position);
        }

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            ObjectDisposedException.ThrowIf(isClosed, this);
            if (file.Write(bytes, position) < bytes.Length)
            {
                throw new DiskFullException(path);
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            for (var i = 0; i < buffers.Count; i++)
            {
                Write(buffers[i].Span, position);
                position += buffers[i].Length;
            }
        }

        public void SetLength(long length)
        {
            ObjectDisposedException.ThrowIf(isClosed, this);
            file.SetLength(length);
        }

        public void Sync()
        {
        }

        public void Dispose()
        {
            lock (disk.gate)
            {
                disk.openFiles -= isClosed ? 0 : 1;
                isClosed = true;
            }
        }
    }
}
