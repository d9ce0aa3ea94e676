using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Storage.Files;

/// <summary>Everything that the journal asks of a file system. Small, so that tests can tear, fill up, slow down and corrupt the disk.
/// All methods throw <see cref="IOException"/> when the device fails, and <see cref="DiskFullException"/> when it has no room.</summary>
public interface IFileSystem
{
    /// <summary>Another value after each start of the operating system; null when it does not say. The same value as before a crash means that only
    /// the process died, and everything that it wrote is there.</summary>
    string? BootId { get; }

    /// <summary>Whether the name of an open file is held, as on Windows: no file can be put in its place, and no directory above it renamed. The file itself can be renamed and deleted.</summary>
    bool HoldsOpenNames => false;

    /// <summary>Gets whether other programs can use up the free space, so that a node has to allocate a reserve.</summary>
    bool NeedsReserve => false;

    /// <summary>Opens a file for positional reading and writing. Throws <see cref="FileNotFoundException"/> or
    /// <see cref="DirectoryNotFoundException"/> when <paramref name="mode"/> does not create it.</summary>
    IFile Open(string path, FileOpenMode mode);

    bool FileExists(string path);

    bool DirectoryExists(string path);

    /// <summary>Returns a value that differs between a file and its copies; null if the file system has none.</summary>
    string? IdentityOf(string path) => null;

    /// <summary>Creates the directory and its missing parents.</summary>
    void CreateDirectory(string path);

    /// <summary>Renames a file; an existing file of the new name is replaced in one step.</summary>
    void MoveFile(string from, string to);

    /// <summary>Renames a directory within the same file system.</summary>
    void MoveDirectory(string from, string to);

    /// <summary>Removes a file; nothing happens when it is not there.</summary>
    void DeleteFile(string path);

    /// <summary>
    /// Removes a large file like <see cref="DeleteFile"/>, but may free its space later, so that the disk stays responsive.
    /// </summary>
    void DeleteFileGradually(string path, long length) => DeleteFile(path);

    /// <summary>Removes a directory and everything in it; nothing happens when it is not there.</summary>
    void DeleteDirectory(string path);

    /// <summary>The entries of a directory, in no order.</summary>
    IReadOnlyList<FileEntry> List(string directory);

    /// <summary>Makes created, renamed and removed names of the directory survive a power failure.</summary>
    void SyncDirectory(string path);

    /// <summary>Makes everything that was written to the file system of <paramref name="path"/> survive a power failure, in one go: for many files that is a
    /// fraction of the cost of syncing each. False when there is no such way here.</summary>
    bool TrySyncAll(string path);

    /// <summary>Takes the lock of a lock file, creating it; null when another process has it.</summary>
    IDisposable? TryLock(string path);

    /// <summary>Bytes that may still be written on the file system that holds <paramref name="path"/>.</summary>
    long AvailableBytes(string path);

    /// <summary>The size of the file system that holds <paramref name="path"/>, bytes.</summary>
    long TotalBytes(string path);
}

/// <summary>An open file: positional, without a cursor, usable from several threads.</summary>
public interface IFile : IDisposable
{
    long Length { get; }

    /// <summary>The operating system's handle, for sendfile; null when there is none (tests).</summary>
    SafeFileHandle? Handle { get; }

    /// <summary>Reads up to the buffer's length; less only at the end of the file.</summary>
    int Read(Span<byte> buffer, long position);

    /// <summary>Writes all bytes at the position.</summary>
    void Write(ReadOnlySpan<byte> bytes, long position);

    /// <summary>Writes all buffers one after the other as one gathered write.</summary>
    void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position);

    void SetLength(long length);

    /// <summary>Allocates disk space for a range without changing the length. A truncation frees that space again.</summary>
    /// <returns>False if the file system does not support preallocation.</returns>
    /// <exception cref="DiskFullException">The space is not available.</exception>
    bool TryAllocate(long position, long length) => false;

    /// <summary>Returns when everything written so far survives a power failure (fsync).</summary>
    void Sync();

    /// <summary>Has the system begin to write a range to the disk, so that a later <see cref="Sync"/> finds less to do. A hint: it promises nothing, and leaves errors to that sync.</summary>
    void BeginWriteBack(long position, long length)
    {
    }

    /// <summary>
    /// Writes a range to the disk and waits for it, without making it durable. An error counts as a failed <see cref="Sync"/>, because
    /// the next sync does not report it again.
    /// </summary>
    void WriteBack(long position, long length)
    {
    }

    /// <summary>Advises the OS that the file is read from front to back, so that it reads further ahead. Never fails.</summary>
    void AdviseSequential()
    {
    }
}

public enum FileOpenMode
{
    /// <summary>The file must exist.</summary>
    Existing,

    /// <summary>The file must exist, and is not written: it may belong to somebody else.</summary>
    Reading,

    /// <summary>The file is created when it does not exist.</summary>
    OpenOrCreate,

    /// <summary>The file is created, or emptied.</summary>
    CreateEmpty,
}

/// <param name="Name">Without the directory.</param>
/// <param name="Length">Bytes; 0 for directories.</param>
/// <param name="LastWriteMs">Milliseconds since 1970.</param>
public readonly record struct FileEntry(string Name, bool IsDirectory, long Length, long LastWriteMs);

/// <summary>The file system, or the quota, has no room for a write. A state of the disk, not a failure of it.</summary>
public sealed class DiskFullException(string path, Exception? inner = null) : IOException($"no space left for {path}", inner);
