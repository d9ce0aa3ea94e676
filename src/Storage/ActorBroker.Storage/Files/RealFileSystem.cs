using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;
using ActorBroker.Platform;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Storage.Files;

/// <summary>The operating system's files: positional reads and writes over <see cref="RandomAccess"/>.</summary>
public sealed partial class RealFileSystem : IFileSystem
{
    private const string LinuxBootId = "/proc/sys/kernel/random/boot_id";

    public static RealFileSystem Instance { get; } = new();

    public string? BootId { get; } = ReadBootId();

    public bool HoldsOpenNames => !SystemLibrary.IsUnix;

    public bool NeedsReserve => true;

    public IFile Open(string path, FileOpenMode mode)
    {
        if (SystemLibrary.IsLinux && Posix.TryOpen(path, mode) is { } handle)
        {
            return new RealFile(path, handle);
        }

        var fileMode = mode switch
        {
            FileOpenMode.Existing or FileOpenMode.Reading => FileMode.Open,
            FileOpenMode.OpenOrCreate => FileMode.OpenOrCreate,
            _ => FileMode.Create,
        };
        var access = mode == FileOpenMode.Reading ? FileAccess.Read : FileAccess.ReadWrite;
        return new RealFile(path, OpenHandle(path, fileMode, access));
    }

    public string? IdentityOf(string path) => FileIdentity.Of(path);

    public bool FileExists(string path) => File.Exists(PortableName.Literal(path));

    public bool DirectoryExists(string path) => Directory.Exists(PortableName.Literal(path));

    public void CreateDirectory(string path) => Translate(path, static p => Directory.CreateDirectory(p));

    public void MoveFile(string from, string to) =>
        Translate(to, target => File.Move(PortableName.Literal(from), target, overwrite: true));

    public void MoveDirectory(string from, string to) => Translate(to, target => Directory.Move(PortableName.Literal(from), target));

    public void DeleteFile(string path) => Translate(path, static p =>
    {
        try
        {
            File.Delete(p);
        }
        catch (DirectoryNotFoundException)
        {
            // Gone with its directory: what was asked for.
        }
    });

    public void DeleteFileGradually(string path, long length)
    {
        var handle = SystemLibrary.IsLinux ? Posix.TryOpen(path, FileOpenMode.Existing) : null;
        try
        {
            DeleteFile(path);
        }
        catch
        {
            handle?.Dispose();
            throw;
        }

        if (SystemLibrary.IsLinux && handle is not null)
        {
            GradualDeletion.Begin(handle, length);
        }
    }

    public void DeleteDirectory(string path) => Translate(path, static p =>
    {
        try
        {
            Directory.Delete(p, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // Gone already.
        }
    });

    public IReadOnlyList<FileEntry> List(string directory) => FileErrors.Run(directory, static path =>
    {
        var entries = new List<FileEntry>();
        foreach (var info in new DirectoryInfo(path).EnumerateFileSystemInfos())
        {
            var lastWriteMs = new DateTimeOffset(info.LastWriteTimeUtc).ToUnixTimeMilliseconds();
            entries.Add(info is FileInfo file
                ? new FileEntry(info.Name, false, file.Length, lastWriteMs)
                : new FileEntry(info.Name, true, 0, lastWriteMs));
        }

        return entries;
    });

    public void SyncDirectory(string path)
    {
        if (SystemLibrary.IsUnix)
        {
            using var blocking = BlockingScope.Begin();
            Translate(path, Posix.SyncDirectory);
        }
    }

    public bool TrySyncAll(string path)
    {
        using var blocking = BlockingScope.Begin();
        return SystemLibrary.IsLinux && Posix.TrySyncFileSystem(path);
    }

    public IDisposable? TryLock(string path)
    {
        FileStream stream;
        try
        {
            stream = FileErrors.Run(path, static p => new FileStream(p, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (IOException e) when (e is not (FileNotFoundException or DirectoryNotFoundException or DiskFullException)
            && e.InnerException is not UnauthorizedAccessException)
        {
            return null;
        }
        try
        {
            // The first lock keeps other .NET processes out, this one a JVM, which uses the other kind of lock.
            if (!OperatingSystem.IsMacOS())
            {
                stream.Lock(0, 0);
            }

            return stream;
        }
        catch (IOException)
        {
            stream.Dispose();
            return null;
        }
    }

    public long AvailableBytes(string path) =>
        OperatingSystem.IsWindows() ? WindowsVolume.SpaceOf(path).Available : new DriveInfo(path).AvailableFreeSpace;

    public long TotalBytes(string path) => OperatingSystem.IsWindows() ? WindowsVolume.SpaceOf(path).Total : new DriveInfo(path).TotalSize;

    private static string? ReadBootId()
    {
        try
        {
            return File.Exists(LinuxBootId) ? File.ReadAllText(LinuxBootId).Trim() : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static SafeFileHandle OpenHandle(string path, FileMode mode, FileAccess access) =>
        FileErrors.Run(path, p => File.OpenHandle(p, mode, access, FileShare.ReadWrite | FileShare.Delete));

    private static void Translate(string path, Action<string> action) => FileErrors.Run(path, p =>
    {
        action(p);
        return true;
    });

    private sealed class RealFile(string path, SafeFileHandle handle) : IFile
    {
        public long Length => RandomAccess.GetLength(handle);

        public SafeFileHandle? Handle => handle;

        public int Read(Span<byte> buffer, long position)
        {
            var total = 0;
            while (total < buffer.Length)
            {
                var count = RandomAccess.Read(handle, buffer[total..], position + total);
                if (count == 0)
                {
                    break;
                }

                total += count;
            }
            return total;
        }

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            try
            {
                RandomAccess.Write(handle, bytes, position);
            }
            catch (IOException e) when (FileErrors.IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            try
            {
                RandomAccess.Write(handle, buffers, position);
            }
            catch (IOException e) when (FileErrors.IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
        }

        public void SetLength(long length)
        {
            try
            {
                RandomAccess.SetLength(handle, length);
            }
            catch (IOException e) when (FileErrors.IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
        }

        public bool TryAllocate(long position, long length) =>
            SystemLibrary.IsLinux && Environment.Is64BitProcess && Posix.TryAllocate(path, handle, position, length);

        public void Sync()
        {
            using var blocking = BlockingScope.Begin();
            try
            {
                if (!SystemLibrary.IsLinux || !Posix.TrySyncData(handle))
                {
                    RandomAccess.FlushToDisk(handle);
                }
            }
            catch (IOException e) when (FileErrors.IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
        }

        public void BeginWriteBack(long position, long length)
        {
            if (SystemLibrary.IsLinux)
            {
                Posix.BeginWriteBack(handle, position, length);
            }
        }

        public void WriteBack(long position, long length)
        {
            using var blocking = BlockingScope.Begin();
            if (SystemLibrary.IsLinux && Posix.WriteBack(handle, position, length) is { } error)
            {
                throw FileErrors.IsDiskFull(error) ? new DiskFullException(path, error) : error;
            }
        }

        public void AdviseSequential()
        {
            if (SystemLibrary.IsLinux && Environment.Is64BitProcess)
            {
                Posix.AdviseSequential(handle);
            }
        }

        public void Dispose() => handle.Dispose();
    }

    /// <summary>.NET opens no directories; POSIX makes a directory's names durable by fsync on the directory. Windows keeps names in its journal, and has no call that waits for them.</summary>
    private static partial class Posix
    {
        private const int ReadOnlyFlag = 0;
        private const int ReadWriteFlag = 2;
        private const int CreateFlag = 0x40;
        private const int TruncateFlag = 0x200;
        private const int NoAccessTimeFlag = 0x40000;
        private const int CloseOnExecFlag = 0x80000;
        private const int EverybodyReadsAndWrites = 0b110_110_110;
        private const uint WriteRangeFlag = 2;
        private const uint WriteRangeAndWaitFlags = 7;
        private const int KeepSizeFlag = 1;
        private const int SequentialAdvice = 2;
        private const int NotPermitted = 1;
        private const int Interrupted = 4;
        private const int NoSuchCall = 22;
        private const int NotImplemented = 38;
        private const int NotSupported = 95;

        private static readonly Version FirstWithErrors = new(5, 8);

        /// <summary>.NET makes five more system calls to open and close a file, most of them for an advisory lock; a node with many logs opens one for each append. Null when it fails: .NET says why.</summary>
        [SupportedOSPlatform("linux")]
        public static SafeFileHandle? TryOpen(string path, FileOpenMode mode)
        {
            var flags = mode switch
            {
                FileOpenMode.Reading => ReadOnlyFlag,
                FileOpenMode.Existing => ReadWriteFlag,
                FileOpenMode.OpenOrCreate => ReadWriteFlag | CreateFlag,
                _ => ReadWriteFlag | CreateFlag | TruncateFlag,
            };
            if (!Environment.Is64BitProcess)
            {
                return null;
            }

            // Even with relatime, the first read after each append would journal the inode. Only the file's owner may use O_NOATIME.
            var descriptor = Open(path, flags | CloseOnExecFlag | NoAccessTimeFlag, EverybodyReadsAndWrites);
            if (descriptor < 0 && Marshal.GetLastPInvokeError() == NotPermitted)
            {
                descriptor = Open(path, flags | CloseOnExecFlag, EverybodyReadsAndWrites);
            }

            return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : null;
        }

        [UnsupportedOSPlatform("windows")]
        public static void SyncDirectory(string path)
        {
            var descriptor = Open(path, ReadOnlyFlag);
            if (descriptor < 0)
            {
                throw new IOException($"cannot open directory {path}: {Marshal.GetLastPInvokeErrorMessage()}", Marshal.GetLastPInvokeError());
            }

            try
            {
                if (FSync(descriptor) != 0)
                {
                    throw new IOException($"cannot sync directory {path}: {Marshal.GetLastPInvokeErrorMessage()}");
                }
            }
            finally
            {
                _ = Close(descriptor);
            }
        }

        /// <summary>Reports write errors from Linux 5.8 on; before, the kernel keeps them to itself.</summary>
        [SupportedOSPlatform("linux")]
        public static bool TrySyncFileSystem(string path)
        {
            if (Environment.OSVersion.Version < FirstWithErrors)
            {
                return false;
            }

            var descriptor = Open(path, ReadOnlyFlag);
            if (descriptor < 0)
            {
                return false;
            }

            try
            {
                return SyncFileSystem(descriptor) == 0
                    ? true
                    : throw new IOException($"cannot sync the file system of {path}: {Marshal.GetLastPInvokeErrorMessage()}");
            }
            finally
            {
                _ = Close(descriptor);
            }
        }

        /// <summary>Syncs what is needed to read a file again, its length too, but not when it was last written: the file system has less to wait for. False where it has no such call.</summary>
        [SupportedOSPlatform("linux")]
        public static bool TrySyncData(SafeFileHandle file)
        {
            while (SyncFileData(file) != 0)
            {
                var error = Marshal.GetLastPInvokeError();
                if (error == NoSuchCall)
                {
                    return false;
                }

                if (error != Interrupted)
                {
                    throw new IOException($"cannot sync a file: {Marshal.GetPInvokeErrorMessage(error)}", error);
                }
            }

            return true;
        }

        [SupportedOSPlatform("linux")]
        public static bool TryAllocate(string path, SafeFileHandle file, long position, long length)
        {
            while (Allocate(file, KeepSizeFlag, position, length) != 0)
            {
                var code = Marshal.GetLastPInvokeError();
                if (code != Interrupted)
                {
                    // A failing disk is reported by the write that follows.
                    var error = new IOException(Marshal.GetPInvokeErrorMessage(code), code);
                    return FileErrors.IsDiskFull(error) ? throw new DiskFullException(path, error) : false;
                }
            }

            return true;
        }

        /// <summary>Must not wait: a call that waits takes the file's write error for itself, and the next sync would report success (sync_file_range(2)).</summary>
        [SupportedOSPlatform("linux")]
        public static void BeginWriteBack(SafeFileHandle file, long position, long length)
        {
            if (Environment.Is64BitProcess)
            {
                _ = SyncFileRange(file, position, length, WriteRangeFlag);
            }
        }

        /// <summary>Returns the write error, if any. Where the call is not available, the following sync does all the work.</summary>
        [SupportedOSPlatform("linux")]
        public static IOException? WriteBack(SafeFileHandle file, long position, long length) =>
            Environment.Is64BitProcess && SyncFileRange(file, position, length, WriteRangeAndWaitFlags) != 0
            && Marshal.GetLastPInvokeError() is var code and not (NotPermitted or Interrupted or NoSuchCall or NotImplemented or NotSupported)
                ? new IOException($"cannot write back a file: {Marshal.GetPInvokeErrorMessage(code)}", code)
                : null;

        [SupportedOSPlatform("linux")]
        public static void AdviseSequential(SafeFileHandle file) => _ = Advise(file, 0, 0, SequentialAdvice);

        [SupportedOSPlatform("linux")]
        [LibraryImport("libc", EntryPoint = "posix_fadvise")]
        private static partial int Advise(SafeFileHandle file, long position, long length, int advice);

        [SupportedOSPlatform("linux")]
        [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
        private static partial int Allocate(SafeFileHandle file, int mode, long position, long length);

        [SupportedOSPlatform("linux")]
        [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
        private static partial int SyncFileRange(SafeFileHandle file, long position, long length, uint flags);

        [SupportedOSPlatform("linux")]
        [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
        private static partial int SyncFileData(SafeFileHandle file);

        [SupportedOSPlatform("linux")]
        [LibraryImport("libc", EntryPoint = "syncfs", SetLastError = true)]
        private static partial int SyncFileSystem(int descriptor);

        [UnsupportedOSPlatform("windows")]
        [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
        private static partial int Open(string path, int flags, int permissions = 0);

        [UnsupportedOSPlatform("windows")]
        [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
        private static partial int FSync(int descriptor);

        [UnsupportedOSPlatform("windows")]
        [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
        private static partial int Close(int descriptor);
    }
}
