using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Storage.Files;

/// <summary>Reads a few bytes at many positions of a file's cached pages with one system call, through io_uring(7).</summary>
/// <remarks>It does not wait for uncached pages, and reports no errors. The caller reads whatever is missing in the usual way.</remarks>
internal sealed unsafe partial class ScatteredReader : IDisposable
{
    public const int MaxReads = 128;
    public const int ReadBytes = 64;

    /// <summary>Each reader keeps a descriptor and about 24 KiB until the process exits.</summary>
    private const int MaxReaders = 8;

    private const int SetupCall = 425;
    private const int EnterCall = 426;
    private const int GetEvents = 1;
    private const int ReadOpcode = 22;
    private const int NoWait = 8;
    private const int ReadWrite = 3;
    private const int Shared = 1;
    private const int SubmissionsOffset = 0x10000000;

    /// <summary>IORING_FEAT_SINGLE_MMAP and IORING_FEAT_NATIVE_WORKERS, which means Linux 5.12.</summary>
    private const int RequiredFeatures = 0x201;

    // Indexes of the 32-bit words in struct io_uring_params.
    private const int CompletionCountAt = 1;
    private const int FeaturesAt = 5;
    private const int SubmissionTailAt = 11;
    private const int SubmissionOrderAt = 16;
    private const int CompletionHeadAt = 20;
    private const int CompletionTailAt = 21;
    private const int CompletionsAt = 25;
    private const int ParameterWords = 30;

    private static readonly ConcurrentQueue<ScatteredReader> Idle = new();
    private static int created;

    private readonly int[] parameters = new int[ParameterWords];

    /// <summary>The position of each read; -1 if it has failed.</summary>
    private readonly int[] found = new int[MaxReads];

    private nint descriptor;
    private nint rings;
    private RingSubmission* submissions;

    /// <summary>It is never freed, so it stays valid for the reads that a failed call may have left in the kernel.</summary>
    private byte* bytes;

    private int count;
    private int next;
    private bool hasFailed;

    private ScatteredReader()
    {
    }

    /// <summary>Returns a reader for one thread; null if all are in use, or the OS does not allow io_uring.</summary>
    public static ScatteredReader? TryRent()
    {
        if (Idle.TryDequeue(out var reader))
        {
            return reader;
        }

        if (!SystemLibrary.IsLinux || RuntimeInformation.ProcessArchitecture is not (Architecture.X64 or Architecture.Arm64)
            || Volatile.Read(ref created) >= MaxReaders)
        {
            return null;
        }

        var number = Interlocked.Increment(ref created);
        reader = new ScatteredReader();
        return number <= MaxReaders && !MayBeFiltered() && reader.TrySetUp() ? reader : null;
    }

    /// <summary>Replaces the earlier reads. The caller must keep the file open.</summary>
    /// <param name="positions">At most <see cref="MaxReads"/>, in ascending order.</param>
    public void Read(SafeFileHandle file, ReadOnlySpan<int> positions)
    {
        count = next = 0;
        if (!SystemLibrary.IsLinux || hasFailed || positions.IsEmpty)
        {
            return;
        }

        // Both rings are empty between calls, so their counters are equal.
        positions.CopyTo(found);
        var start = *Field(SubmissionTailAt);
        var end = unchecked(start + positions.Length);
        for (var i = 0; i < positions.Length; i++)
        {
            submissions[i] = new(ReadOpcode, (int)file.DangerousGetHandle(), found[i], (long)BufferOf(i), ReadBytes, NoWait, i);
            Field(SubmissionOrderAt)[unchecked(start + i) & (MaxReads - 1)] = i;
        }

        Volatile.Write(ref *Field(SubmissionTailAt), end);
        var submitted = SystemCall(EnterCall, descriptor, positions.Length, positions.Length, GetEvents, 0, 0);
        hasFailed = submitted != positions.Length || Volatile.Read(ref *Field(CompletionTailAt)) != end;
        count = hasFailed ? 0 : positions.Length;
        for (var i = 0; i < count; i++)
        {
            var completion = ((RingCompletion*)Field(CompletionsAt))[unchecked(start + i) & (parameters[CompletionCountAt] - 1)];
            if (completion.Result != ReadBytes)
            {
                found[completion.Index] = -1;
            }
        }

        Volatile.Write(ref *Field(CompletionHeadAt), unchecked(start + count));
    }

    /// <summary>Returns the <see cref="ReadBytes"/> at a position, or none if they were not read. Positions must not decrease.</summary>
    public ReadOnlySpan<byte> Find(long position)
    {
        while (next < count && found[next] < position)
        {
            next++;
        }

        return next < count && found[next] == position ? new ReadOnlySpan<byte>(BufferOf(next), ReadBytes) : default;
    }

    /// <summary>Returns the reader to the pool, unless the state of its rings is unknown.</summary>
    public void Dispose()
    {
        count = 0;
        if (!hasFailed)
        {
            Idle.Enqueue(this);
        }
    }

    /// <summary>A seccomp filter can kill a process that tries a forbidden call, as systemd's do by default.</summary>
    private static bool MayBeFiltered()
    {
        try
        {
            return !File.ReadLines("/proc/self/status").Contains("Seccomp:\t0");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint SystemCall(nint number, nint first, nint second, nint third, nint fourth, nint fifth, nint sixth);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial nint Map(nint address, nint length, int protection, int flags, int descriptor, long offset);

    private int* Field(int parameter) => (int*)(rings + parameters[parameter]);

    private byte* BufferOf(int read) => bytes + (read * ReadBytes);

    [SupportedOSPlatform("linux")]
    private bool TrySetUp()
    {
        fixed (int* words = parameters)
        {
            descriptor = SystemCall(SetupCall, MaxReads, (nint)words, 0, 0, 0, 0);
        }

        using var closedOnFailure = new SafeFileHandle(descriptor, ownsHandle: descriptor >= 0);
        if (descriptor < 0 || (parameters[FeaturesAt] & RequiredFeatures) != RequiredFeatures)
        {
            return false;
        }

        var ringBytes = Math.Max(
            parameters[SubmissionOrderAt] + (MaxReads * sizeof(int)),
            parameters[CompletionsAt] + (parameters[CompletionCountAt] * sizeof(RingCompletion)));
        rings = Map(0, ringBytes, ReadWrite, Shared, (int)descriptor, 0);
        submissions = (RingSubmission*)Map(0, MaxReads * sizeof(RingSubmission), ReadWrite, Shared, (int)descriptor, SubmissionsOffset);
        if (rings == -1 || (nint)submissions == -1)
        {
            return false;
        }

        bytes = (byte*)NativeMemory.Alloc(MaxReads * ReadBytes);
        closedOnFailure.SetHandleAsInvalid();
        return true;
    }

    /// <summary>Linux's struct io_uring_sqe.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct RingSubmission(
        int Opcode, int Descriptor, long Position, long Buffer, int Length, int Flags, long Index,
        long Unused1 = 0, long Unused2 = 0, long Unused3 = 0);

    /// <summary>Linux's struct io_uring_cqe.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct RingCompletion(long Index, int Result, int Flags);
}
