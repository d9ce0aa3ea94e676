using ActorBroker.Model;
using ActorBroker.Platform;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Storage.Files;

/// <summary>The directory of one partition. Its path changes when the partition is deleted, set aside or moved.</summary>
public sealed class PartitionDirectory(string path)
{
    private string path = path;
    private bool isUnsynced;

    public string Path
    {
        get => Volatile.Read(ref path);
        internal set => Volatile.Write(ref path, value);
    }

    /// <summary>Whether files were made, renamed or replaced in it since it was synced.</summary>
    internal bool IsUnsynced
    {
        get => Volatile.Read(ref isUnsynced);
        set => Volatile.Write(ref isUnsynced, value);
    }

    /// <summary>Gets or sets whether this process has written partition.metadata and not synced it.</summary>
    internal bool HasUnsyncedId
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    internal string Combine(string name) => System.IO.Path.Combine(Path, name);
}

/// <summary>One file of a partition, open only while it is used: the handle is taken from the <see cref="FileHandleCache"/>, which may
/// close it between uses. A lease keeps the handle valid, also past the file's deletion, until it is released.
/// Safe for use from several threads; who may write is the log's matter.</summary>
internal sealed class LogFile(FileHandleCache handles, PartitionDirectory directory, string name)
{
    private const int WriteBackStepBytes = 1 << 20;

    private readonly Lock gate = new();
    private string name = name;
    private IFile? file;
    private int leases;
    private bool recentlyUsed;
    private bool enlisted;
    private bool deleted;
    private bool isSequential;

    /// <summary>Whether descriptors were scarce when the file was opened. It is then closed after each use.</summary>
    private bool closesWhenIdle;

    public string Name => Volatile.Read(ref name);

    public string Path => directory.Combine(Name);

    /// <summary>Returns whether the file holds one of the last descriptors of the process. Requires a lease.</summary>
    public bool HoldsScarceDescriptor(bool isFirstRead) => closesWhenIdle && DescriptorBudget.Current is var budget
        && DescriptorBudget.Reaches(file!.Handle, isFirstRead ? budget.FirstReadCeiling : budget.FetchCeiling);

    /// <summary>Opens the file when it is closed and keeps it open until <see cref="Release"/>. Creates it when asked to.
    /// Throws <see cref="FileNotFoundException"/> when it was deleted.</summary>
    public IFile Acquire(FileOpenMode mode = FileOpenMode.Existing)
    {
        IFile file;
        bool opened;
        lock (gate)
        {
            opened = this.file is null;
            if (this.file is null)
            {
                ThrowIfDeleted();
                this.file = handles.FileSystem.Open(Path, mode);
                closesWhenIdle = DescriptorBudget.Reaches(this.file.Handle, DescriptorBudget.Current.IdleFileCeiling);
            }
            file = this.file;
            leases++;
            recentlyUsed = true;
        }
        if (opened)
        {
            handles.Opened(this);
        }

        return file;
    }

    public void Release()
    {
        lock (gate)
        {
            if (--leases == 0 && (deleted || closesWhenIdle))
            {
                CloseNow();
            }
        }
    }

    public int Read(Span<byte> buffer, long position)
    {
        var file = Acquire();
        try
        {
            return file.Read(buffer, position);
        }
        finally
        {
            Release();
        }
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        var file = Acquire(FileOpenMode.OpenOrCreate);
        try
        {
            file.Write(bytes, position);
        }
        finally
        {
            Release();
        }
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
    {
        var file = Acquire(FileOpenMode.OpenOrCreate);
        try
        {
            file.Write(buffers, position);
        }
        finally
        {
            Release();
        }
    }

    public void SetLength(long length)
    {
        var file = Acquire(FileOpenMode.OpenOrCreate);
        try
        {
            file.SetLength(length);
        }
        finally
        {
            Release();
        }
    }

    /// <summary>fsync; a deleted file needs none.</summary>
    /// <param name="pacedBytes">The length to write back in steps first, so that syncs of other files wait for one step at most.</param>
    public void Sync(long pacedBytes = 0)
    {
        IFile file;
        try
        {
            file = Acquire();
        }
        catch (FileNotFoundException)
        {
            return;
        }
        try
        {
            for (var position = 0L; position + WriteBackStepBytes < pacedBytes; position += WriteBackStepBytes)
            {
                file.WriteBack(position, WriteBackStepBytes);
            }

            file.Sync();
        }
        finally
        {
            Release();
        }
    }

    /// <inheritdoc cref="IFile.BeginWriteBack"/>
    /// <remarks>Skips a file that was closed or deleted after the write. Durability never depends on this call.</remarks>
    public void BeginWriteBack(long position, long length)
    {
        IFile open;
        lock (gate)
        {
            if (file is null)
            {
                return;
            }

            open = file;
            leases++;
        }

        try
        {
            open.BeginWriteBack(position, length);
        }
        finally
        {
            Release();
        }
    }

    /// <summary>Has the OS read further ahead until the file is closed. Requires a lease.</summary>
    public void AdviseSequential()
    {
        if (!isSequential)
        {
            isSequential = true;
            file!.AdviseSequential();
        }
    }

    /// <summary>Closes an unused handle; the file opens again on the next use.</summary>
    public void Close()
    {
        lock (gate)
        {
            if (leases == 0)
            {
                CloseNow();
            }
        }
    }

    /// <summary>Renames within the partition's directory; nothing happens when the file does not exist. Whatever had the name is gone, but for those who have it open.</summary>
    public void Rename(string newName)
    {
        lock (gate)
        {
            var path = Path;
            if (handles.FileSystem.FileExists(path))
            {
                if (handles.FileSystem.HoldsOpenNames)
                {
                    handles.FileSystem.DeleteFile(directory.Combine(newName));
                }

                handles.FileSystem.MoveFile(path, directory.Combine(newName));
            }

            Volatile.Write(ref name, newName);
        }
    }

    /// <summary>Removes the file. Leases stay valid until they are released.</summary>
    /// <param name="pacedBytes">The file's length if its space may be freed gradually, or else 0.</param>
    public void Delete(long pacedBytes = 0)
    {
        lock (gate)
        {
            if (deleted)
            {
                return;
            }

            deleted = true;
            if (leases == 0)
            {
                CloseNow();
            }

            if (pacedBytes > 0)
            {
                handles.FileSystem.DeleteFileGradually(Path, pacedBytes);
            }
            else
            {
                handles.FileSystem.DeleteFile(Path);
            }
        }
    }

    /// <summary>Whether the caller has to put the file on the cache's list of open files.</summary>
    internal bool TryEnlist()
    {
        lock (gate)
        {
            if (enlisted || file is null)
            {
                return false;
            }

            enlisted = true;
            return true;
        }
    }

    /// <summary>Returns whether the file is closed, in which case the caller must remove it from the cache's list.</summary>
    internal bool TryDelistClosed()
    {
        lock (gate)
        {
            enlisted = file is not null;
            return !enlisted;
        }
    }

    /// <summary>Closes the handle when nobody used it since the last call. True: the file is closed and off the list.</summary>
    internal bool TryCloseIdle()
    {
        lock (gate)
        {
            if (file is not null && (leases > 0 || recentlyUsed))
            {
                recentlyUsed = false;
                return false;
            }
            CloseNow();
            enlisted = false;
            return true;
        }
    }

    private void CloseNow()
    {
        file?.Dispose();
        file = null;
        isSequential = false;
    }

    private void ThrowIfDeleted()
    {
        if (deleted)
        {
            throw new FileNotFoundException("the file was deleted", Path);
        }
    }
}

/// <summary>A contiguous range of a segment file, cut at batch boundaries. It holds a lease on the file, so that the range stays readable
/// after the segment was deleted: whoever gets a slice must call <see cref="Release"/> exactly once. The default value is empty.</summary>
public readonly struct FileSlice
{
    private readonly LogFile? lease;
    private readonly IFile? file;

    internal FileSlice(LogFile lease, IFile file, long position, int length)
    {
        this.lease = lease;
        this.file = file;
        Position = position;
        Length = length;
    }

    /// <summary>Where the range starts in the file.</summary>
    public long Position { get; }

    /// <summary>Bytes.</summary>
    public int Length { get; }

    public bool IsEmpty => Length == 0;

    /// <summary>Returns whether the slice holds a descriptor that must not be kept waiting for a client.</summary>
    internal bool HoldsScarceDescriptor(bool isFirstRead) => lease?.HoldsScarceDescriptor(isFirstRead) == true;

    internal bool IsOf(LogFile file) => lease == file;

    /// <summary>The first bytes of the range, in its place: only one of the two is to be released.</summary>
    internal FileSlice Shortened(int length) => length == Length ? this : new FileSlice(lease!, file!, Position, length);

    /// <summary>Some bytes of the range, in its place: only one of the two is to be released.</summary>
    public FileSlice Part(int at, int length) => new(lease!, file!, Position + at, length);

    /// <summary>For sendfile; null when empty, or when the file system has no handles (tests).</summary>
    public SafeFileHandle? Handle => file?.Handle;

    /// <summary>Copies bytes of the range from <paramref name="at"/> on; the count is less than the buffer's length only at the end of the
    /// range.</summary>
    public int Read(Span<byte> buffer, int at = 0)
    {
        if (file is null || at >= Length)
        {
            return 0;
        }

        return file.Read(buffer[..Math.Min(buffer.Length, Length - at)], Position + at);
    }

    /// <summary>The whole range as an array.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[Length];
        var count = Read(bytes);
        return count == Length ? bytes : bytes[..count];
    }

    public void Release() => lease?.Release();
}
