using System.Globalization;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Start;

/// <summary>Returns garbage to the OS before the process and its children reach the node's memory limit.</summary>
/// <remarks>The runtime limits only its heap, and knows nothing of request buffers, RocksDB or DuckDB.</remarks>
internal sealed class GarbageGuard : IDisposable
{
    /// <summary>How fast a node can fill memory, which decides how soon the next check must be.</summary>
    private const long BytesPerMs = 2 << 20;

    private const int MinIntervalMs = 20;
    private const int MaxIntervalMs = 2000;

    private readonly Lock gate = new();
    private readonly ManualResetEventSlim stopped = new();
    private readonly MemoryBudget budget;
    private readonly Thread thread;
    private long lowestBytes;

    public GarbageGuard(MemoryBudget budget)
    {
        this.budget = budget;
        budget.MakeRoom = () => Check();

        // A timer would wait behind the work that fills the memory.
        thread = new(Run) { IsBackground = true, Name = "garbage-guard" };
        thread.Start();
    }

    public void Dispose()
    {
        stopped.Set();
        thread.Join();
        stopped.Dispose();
    }

    /// <summary>Returns the memory that the kernel cannot reclaim.</summary>
    private static long ReadAnonymousBytes()
    {
        try
        {
            if (OperatingSystem.IsLinux() && File.ReadAllText("/proc/self/statm").Split(' ') is [_, var resident, var ofFiles, ..])
            {
                var pages = long.Parse(resident, CultureInfo.InvariantCulture) - long.Parse(ofFiles, CultureInfo.InvariantCulture);
                return pages * Environment.SystemPageSize;
            }

            return Environment.WorkingSet;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return GC.GetTotalMemory(forceFullCollection: false); // No descriptor may be free.
        }
    }

    private void Run()
    {
        for (var freeBytes = 0L; !stopped.Wait((int)Math.Clamp(freeBytes / BytesPerMs, MinIntervalMs, MaxIntervalMs));)
        {
            freeBytes = Check();
        }
    }

    /// <returns>The bytes until the next collection.</returns>
    private long Check()
    {
        lock (gate)
        {
            var limit = budget.Plan.LimitBytes;
            var used = ReadAnonymousBytes();
            var elsewhere = budget.Children.Sum(static child => child.Value);

            // What the last collection has left is in use, so the next one must wait for new garbage.
            lowestBytes = Math.Min(lowestBytes, used);
            var threshold = Math.Max((limit * 3 / 4) - elsewhere, lowestBytes + (limit / 12));
            if (used > threshold)
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                BurstMemory.TrimNativeHeap();
                lowestBytes = ReadAnonymousBytes();
            }

            return threshold - used;
        }
    }
}
