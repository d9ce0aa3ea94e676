using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Storage.Files;

/// <summary>
/// Frees the blocks of deleted files in small steps. Freeing a whole segment can hold up every sync on its disk for hundreds of
/// milliseconds, above all with online discard. One thread serves the process, and runs only while files wait.
/// </summary>
[SupportedOSPlatform("linux")]
internal static partial class GradualDeletion
{
    private const int StepBytes = 4 << 20;

    // Beyond these limits, files are freed immediately, so that deletions neither hold many descriptors nor lag far behind.
    private const int MaxFiles = 64;
    private const long MaxBytes = 4L << 30;

    private const int EmptyPathFlag = 0x1000;
    private const uint LinkCountMask = 4;
    private const int StatxBytes = 256;
    private const int LinkCountAt = 16;
    private const int SetSignal = 10;
    private const int IgnoredSignal = 23;
    private const int SetLease = 1024;
    private const int WriteLease = 1;
    private const int NoLease = 2;

    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(2);
    private static readonly Lock Gate = new();
    private static readonly Queue<(SafeFileHandle File, long Length)> Waiting = new();

    /// <summary>Takes over a writable handle of a file whose name has been removed, and closes it.</summary>
    public static void Begin(SafeFileHandle file, long length)
    {
        lock (Gate)
        {
            if (Waiting.Count < MaxFiles && Waiting.Sum(static one => one.Length) + length <= MaxBytes)
            {
                Waiting.Enqueue((file, length));
                if (Waiting.Count == 1)
                {
                    new Thread(Run) { IsBackground = true, Name = "log-delete" }.UnsafeStart();
                }

                return;
            }
        }

        file.Dispose();
    }

    /// <summary>Truncates a file to nothing, unless it has a name or a reader.</summary>
    internal static void Shrink(SafeFileHandle file, long length)
    {
        try
        {
            // The steps end on page boundaries. A partly truncated page is zeroed, and a socket may still refer to it after sendfile(2).
            for (var end = IsUnreachable(file) ? length - (length % StepBytes) : -1; end >= 0; end -= StepBytes)
            {
                var started = Stopwatch.GetTimestamp();
                RandomAccess.SetLength(file, end);
                Thread.Sleep(MinPause + Stopwatch.GetElapsedTime(started));
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or EntryPointNotFoundException)
        {
            // Closing the file frees the rest.
        }
    }

    private static void Run()
    {
        for (var hasMore = true; hasMore;)
        {
            (SafeFileHandle File, long Length) next;
            lock (Gate)
            {
                next = Waiting.Peek();
            }

            Shrink(next.File, next.Length);
            next.File.Dispose();
            lock (Gate)
            {
                Waiting.Dequeue();
                hasMore = Waiting.Count > 0;
            }
        }
    }

    /// <summary>
    /// A hard link or a running copy must keep its bytes. The kernel grants a write lease only if no other handle exists.
    /// </summary>
    private static bool IsUnreachable(SafeFileHandle file)
    {
        Span<byte> status = stackalloc byte[StatxBytes];
        var isUnlinked = SystemLibrary.IsLinux && Statx(file, "", EmptyPathFlag, LinkCountMask, status) == 0
            && (MemoryMarshal.Read<uint>(status) & LinkCountMask) != 0 && MemoryMarshal.Read<uint>(status[LinkCountAt..]) == 0;

        // By default, a broken lease sends SIGIO, which would end the process. SIGURG is ignored.
        return isUnlinked && Control(file, SetSignal, IgnoredSignal) == 0 && Control(file, SetLease, WriteLease) == 0
            && Control(file, SetLease, NoLease) == 0;
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(SafeFileHandle file, string path, int flags, uint mask, Span<byte> status);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(SafeFileHandle file, int command, int argument);
}
