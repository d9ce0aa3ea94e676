using System.Runtime;
using System.Runtime.InteropServices;
using ActorBroker.Model;

namespace ActorBroker.Start;

/// <summary>
/// Gives memory back to the system when a burst of work is over, the first of which is the start: the garbage collector looks only while memory is asked for, and would keep what the burst needed for as long as the node rests.
/// So does the C library with what the runtime needed to compile. Little work, as for open pages of the console, would also fill tens of megabytes before the collector looks: then the youngest memory is collected sooner.
/// Large arrays, which only a full collection frees, count as a burst when enough of them have come together. A node that goes on asking for much memory is left alone.
/// </summary>
internal sealed class BurstMemory : IDisposable
{
    private const long BurstBytes = 16 << 20;
    private const long QuietBytes = 8 << 20;

    /// <summary>So many methods are compiled when the node does something for the first time, as when somebody opens the console.</summary>
    private const long BurstMethods = 300;

    /// <summary>So much may be asked for in quiet times before the youngest memory is collected, which takes about a millisecond.</summary>
    private const long YoungBytes = 4 << 20;

    /// <summary>The pause of a collection grows with the heap.</summary>
    private const long LargestHeap = 256 << 20;

    /// <summary>Above all it grows with the small objects that have survived: the 90 MiB of 10,000 replicas take half a second on a slow processor, and a node that is silent for a whole one is fenced.</summary>
    private const long MostSurvivorBytes = 40 << 20;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Timer timer;
    private long allocated;
    private long collectedAt;
    private int collections;
    private long compiled;

    /// <summary>The least that the heap had since memory was last given back.</summary>
    private long heapBytes;
    private bool isAfterBurst = true;

    public BurstMemory() => timer = new Timer(static self => ((BurstMemory)self!).Look(), this, Interval, Interval);

    public void Dispose() => timer.Dispose();

    /// <summary>Gives back what is not in use; a heap with much live data is not compacted.</summary>
    private static void Release()
    {
        // A large heap may consist of dead arrays. Sweeping them moves nothing, so its pause depends only on the small survivors.
        if (GC.GetTotalMemory(forceFullCollection: false) >= LargestHeap)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: SurvivorBytes() < MostSurvivorBytes, compacting: false);
        }

        if (GC.GetTotalMemory(forceFullCollection: false) < LargestHeap && SurvivorBytes() < MostSurvivorBytes)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }

        TrimNativeHeap();
    }

    /// <summary>What the last collection left in the two older generations.</summary>
    private static long SurvivorBytes()
    {
        var bytes = 0L;
        foreach (var generation in GC.GetGCMemoryInfo().GenerationInfo[1..(GC.MaxGeneration + 1)])
        {
            bytes += generation.SizeAfterBytes - generation.FragmentationAfterBytes;
        }

        return bytes;
    }

    private void Look()
    {
        var now = GC.GetTotalAllocatedBytes();
        var recent = now - allocated;
        allocated = now;
        var methods = JitInfo.GetCompiledMethodCount();
        isAfterBurst |= recent >= BurstBytes || methods - compiled >= BurstMethods;
        compiled = methods;
        var heap = GC.GetTotalMemory(forceFullCollection: false);
        heapBytes = Math.Min(heapBytes, heap);
        isAfterBurst |= heap - heapBytes >= BurstBytes + YoungBytes;
        if (isAfterBurst && recent < QuietBytes)
        {
            isAfterBurst = false;
            Release();
            heapBytes = GC.GetTotalMemory(forceFullCollection: false);
        }
        else if (recent < QuietBytes && now - collectedAt >= YoungBytes && GC.CollectionCount(0) == collections)
        {
            GC.Collect(0);
        }

        if (GC.CollectionCount(0) is var count && count != collections)
        {
            (collections, collectedAt) = (count, now);
        }
    }

    /// <summary>Only glibc keeps much, and has a call for it.</summary>
    private static unsafe void TrimNativeHeap()
    {
        if (SystemLibrary.IsLinux && NativeLibrary.TryLoad("libc.so.6", out var library) && NativeLibrary.TryGetExport(library, "malloc_trim", out var trim))
        {
            _ = ((delegate* unmanaged<nuint, int>)trim)(0);
        }
    }
}
