using System.Diagnostics;
using System.Runtime;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;

namespace ActorBroker.Schemas;

/// <summary>Measures the current thread's CPU time, less JIT and GC pauses, so that machine load does not count as work.</summary>
internal static partial class ThreadWorkClock
{
    private const int LinuxThreadClock = 3;
    private const int MacThreadClock = 16;
    private const nint WindowsCurrentThread = -2;

    /// <summary>Only differences on one thread have a meaning. Under load they are too small, and can be negative.</summary>
    public static TimeSpan Now => CpuTime() - JitInfo.GetCompilationTime(currentThread: true) - GC.GetTotalPauseDuration();

    private static TimeSpan CpuTime()
    {
        if (OperatingSystem.IsWindows() && GetThreadTimes(WindowsCurrentThread, out _, out _, out var kernel, out var user) != 0)
        {
            return new TimeSpan(kernel + user);
        }

        Span<nint> timespec = stackalloc nint[2];
        return SystemLibrary.IsUnix && (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
            && ClockGetTime(OperatingSystem.IsLinux() ? LinuxThreadClock : MacThreadClock, timespec) == 0
                ? new TimeSpan((timespec[0] * TimeSpan.TicksPerSecond) + (timespec[1] / TimeSpan.NanosecondsPerTick))
                : Stopwatch.GetElapsedTime(0);
    }

    [UnsupportedOSPlatform("windows")]
    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int ClockGetTime(int clock, Span<nint> timespec);

    [SupportedOSPlatform("windows")]
    [LibraryImport("kernel32")]
    private static partial int GetThreadTimes(nint thread, out long created, out long exited, out long kernel, out long user);
}
