using System.Runtime.InteropServices;

namespace ActorBroker.FaultHarness;

/// <summary>Runs the simulated network on real-time threads, so that busy nodes cannot starve it of CPU time.</summary>
internal static partial class NetworkThread
{
    private const int FifoPolicy = 1;

    /// <summary>Keeps the threads that this one starts, such as those of the thread pool, at the normal priority.</summary>
    private const int ResetOnFork = 0x40000000;

    /// <summary>Starts the thread at the lowest real-time priority, or at the normal one if that is not permitted.</summary>
    public static void Start(Action work) => new Thread(() =>
    {
        _ = SetScheduler(0, FifoPolicy | ResetOnFork, 1);
        work();
    })
    { IsBackground = true }.Start();

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    private static partial int SetScheduler(int thread, int policy, in int priority);
}
