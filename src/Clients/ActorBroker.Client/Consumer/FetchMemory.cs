using System.Diagnostics.CodeAnalysis;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Client;

/// <summary>Charges a consumer inside a node for the records that it buffers, so that an idle one costs nothing. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The lease ends when the consumer stops.")]
internal sealed class FetchMemory
{
    private const int MinFetchBytes = 16 << 10;

    private readonly MemoryLease lease;
    private long refusedBytes;

    public FetchMemory(MemoryHolder holder, CancellationToken stopping)
    {
        lease = new(holder);
        stopping.Register(lease.Dispose);
    }

    public int FitFetch(int wantedBytes) => lease.Holder.FitBuffer(wantedBytes, MinFetchBytes);

    /// <summary>Returns the memory of consumed records, and whether a response that was discarded would fit now.</summary>
    public bool MayFetch(long bufferedBytes)
    {
        lease.Set(bufferedBytes);
        var neededBytes = Volatile.Read(ref refusedBytes);
        if (bufferedBytes == 0 && neededBytes == 0)
        {
            lease.EndOverdraft();
        }

        return Fits(neededBytes);
    }

    /// <summary>Returns whether a response may be buffered. Its size is known only now, because a first batch exceeds any limit.</summary>
    public bool TryKeep(long bytes)
    {
        var fits = Fits(bytes);
        Volatile.Write(ref refusedBytes, fits ? 0 : bytes);
        if (fits)
        {
            lease.Add(bytes);
        }
        else
        {
            lease.Holder.MarkHeldBack();
        }

        return fits;
    }

    private bool Fits(long bytes) => bytes == 0 || bytes <= lease.Holder.Room || lease.MayExceed(bytes);
}
