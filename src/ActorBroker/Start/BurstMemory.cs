using System.Runtime;
using System.Runtime.InteropServices;
using ActorBroker.Model;

namespace ActorBroker.Start;

/// <summary>
/// Returns memory to the OS after a burst of work. The runtime collects only while the process allocates, so a quiet node would
/// retain its peak heap. Collections run in the background, because a node that allocates little may still serve clients.
/// </summary>
internal sealed class BurstMemory : IDisposable
{
    // Allocated bytes and compiled methods per interval.
    private const long BurstBytes = 16 << 20;
    private const long QuietBytes = 8 << 20;
    private const long BurstMethods = 300;

    /// <summary>The smallest amount of memory that justifies a collection.</summary>
    private const long MinReclaimableBytes = 64 << 20;

    /// <summary>The runtime decommits a large region only after it has been free for five full collections, and then gradually.</summary>
    private const int MaxCollectionsWithoutProgress = 8;

    /// <summary>Resident memory outside the heap above which free regions, rather than code and stacks, are the likely cause.</summary>
    private const long MaxOverheadBytes = 256 << 20;

    /// <summary>Idle connections and array pools release their buffers up to a minute after a burst.</summary>
    private const int MaxFollowUpIntervals = 40;

    private const int IntervalsPerFollowUp = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Timer timer;
    private long allocatedBytes;
    private long compiledMethods;
    private long residentBytes;
    private long minHeapBytes;
    private long heapBytes;
    private long restingHeapBytes;
    private int quietIntervals;
    private int collectionsLeft;
    private bool isAfterBurst = true;

    public BurstMemory() => timer = new Timer(static self => ((BurstMemory)self!).Check(), this, Interval, Interval);

    public void Dispose() => timer.Dispose();

    private void Check()
    {
        var (allocated, compiled) = (GC.GetTotalAllocatedBytes(), JitInfo.GetCompiledMethodCount());
        var (heap, resident) = (GC.GetTotalMemory(forceFullCollection: false), Environment.WorkingSet);
        var (recent, released) = (allocated - allocatedBytes, Math.Max(residentBytes - resident, heapBytes - heap));

        // Large arrays can also accumulate slowly, and only a full collection frees them.
        isAfterBurst |= recent >= BurstBytes || compiled - compiledMethods >= BurstMethods || heap - minHeapBytes >= MinReclaimableBytes;
        (allocatedBytes, compiledMethods, residentBytes, minHeapBytes) = (allocated, compiled, resident, Math.Min(minHeapBytes, heap));
        (heapBytes, restingHeapBytes) = (heap, Math.Min(restingHeapBytes, heap));
        if (recent >= QuietBytes)
        {
            return;
        }

        if (isAfterBurst || released >= MinReclaimableBytes)
        {
            collectionsLeft = MaxCollectionsWithoutProgress;
        }

        // The first collection cannot free what the end of the burst still holds. What outlasts the follow-ups is in use.
        quietIntervals = isAfterBurst ? 0 : Math.Min(quietIntervals + 1, MaxFollowUpIntervals);
        restingHeapBytes = quietIntervals == MaxFollowUpIntervals ? heap : restingHeapBytes;
        var isFollowUp = quietIntervals % IntervalsPerFollowUp == 0 && heap - restingHeapBytes >= MinReclaimableBytes;

        // The collector's own statistics omit free regions, so only the resident set shows whether they have been returned.
        if (isFollowUp || (isAfterBurst && heap >= MinReclaimableBytes) || (collectionsLeft > 0 && resident - heap >= MaxOverheadBytes))
        {
            collectionsLeft--;
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }

        if (isAfterBurst)
        {
            (isAfterBurst, minHeapBytes) = (false, heap);
            TrimNativeHeap();
        }
    }

    /// <summary>Only glibc keeps much, and has a call for it.</summary>
    internal static unsafe void TrimNativeHeap()
    {
        if (SystemLibrary.IsLinux && NativeLibrary.TryLoad("libc.so.6", out var library) && NativeLibrary.TryGetExport(library, "malloc_trim", out var trim))
        {
            _ = ((delegate* unmanaged<nuint, int>)trim)(0);
        }
    }
}
