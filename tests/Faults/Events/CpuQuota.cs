using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Stops a process for the rest of each period in which it has used its CPU time, as a container's quota does. It needs no cgroup, so it
/// also works without root.
/// </summary>
internal sealed class CpuQuota(int processId, double cores)
{
    private const int Continue = 18;
    private const int Stop = 19;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    public int ThrottledPeriods { get; private set; }

    /// <summary>Blocks the thread until the token is canceled.</summary>
    public void Enforce(CancellationToken stop)
    {
        using var process = Process.GetProcessById(processId);
        for (var allowed = process.TotalProcessorTime; !stop.IsCancellationRequested;)
        {
            // Unused time is not carried over to the next period, but an overrun is.
            allowed = TimeSpan.FromTicks(Math.Min(allowed.Ticks, process.TotalProcessorTime.Ticks)) + (Period * cores);
            var period = Stopwatch.StartNew();
            while (period.Elapsed < Period && process.TotalProcessorTime < allowed)
            {
                Thread.Sleep(Period / 20);
            }

            if (Period - period.Elapsed is { Ticks: > 0 } rest)
            {
                Signal(Stop);
                Thread.Sleep(rest);
                Signal(Continue);
                ThrottledPeriods++;
            }
        }
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int processId, int signal);

    private void Signal(int signal)
    {
        if (Kill(processId, signal) != 0)
        {
            throw new Win32Exception();
        }
    }
}
